# Stand-ins for the images that docker-compose.yml names, from Debian's packages, for machines that can pull none. Each
# answers to what its original answers to, as far as docker-compose.yml asks: the same commands, variables and paths.
ARG BASE

FROM ${BASE} AS servers
# No cluster of the package's own, and no service started: this is an image.
RUN mkdir -p /etc/postgresql-common \
 && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
 && printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d \
 && chmod 755 /usr/sbin/policy-rc.d \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      postgresql prometheus prometheus-alertmanager nginx-light \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin

# The etcd that the other tests run on.
FROM ${BASE} AS etcd
COPY etcd etcdctl /usr/local/bin/

FROM servers AS nginx

FROM servers AS postgres
COPY postgres-entrypoint.sh /usr/local/bin/
RUN ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin/ \
 && mkdir -p /var/lib/postgresql/data /run/postgresql \
 && chown postgres:postgres /var/lib/postgresql/data /run/postgresql
ENV PGDATA=/var/lib/postgresql/data
STOPSIGNAL SIGINT
ENTRYPOINT ["postgres-entrypoint.sh"]

FROM servers AS prometheus
RUN mkdir -p /prometheus && chown nobody:nogroup /prometheus
USER nobody
WORKDIR /prometheus
ENTRYPOINT ["prometheus"]

FROM servers AS alertmanager
RUN mkdir -p /alertmanager && chown nobody:nogroup /alertmanager
USER nobody
WORKDIR /alertmanager
ENTRYPOINT ["prometheus-alertmanager"]

# Node as the project runs on it, and npm from its package.
FROM ${BASE} AS node
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1
COPY node /usr/local/bin/
ADD npm.tgz /usr/local/lib/node_modules/
RUN mv /usr/local/lib/node_modules/package /usr/local/lib/node_modules/npm \
 && ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm \
 && ln -s ../lib/node_modules/npm/bin/npx-cli.js /usr/local/bin/npx
