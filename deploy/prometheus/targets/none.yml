# No targets. In the trustees' order, put this in the place of etcd.yml and submitters.yml.
[]
