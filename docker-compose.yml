# A whole deployment on one machine [spec §12.1, Table 7]: etcd ×3, PostgreSQL with WAL archive, five trustees' nodes,
# submitter, Prometheus, Alertmanager, Grafana, Jaeger, and Anvil under its profile.
#
#   npm run quorate -- cluster create --compose --threshold 4 --out cluster
#   docker build -f deploy/Dockerfile -t quorate:0.1.0 .
#   docker build -f deploy/Dockerfile --target anvil -t quorate-anvil:0.1.0 .
#   docker compose --env-file cluster/compose.env --profile anvil up -d
#   docker compose --env-file cluster/compose.env exec trustee-1 quorate vote tx-1 42
#
# One machine is one place that can fail, and one operator has all keys: for a rehearsal, and as a pattern for
# trustees on machines of their own. docs/operators/DEPLOYMENT.md says what to change. Every image can be replaced
# by an environment variable; the names of the files and users come from compose.env. The syntax is what
# docker-compose 1.29 and the compose plugin have in common. `npm run test:compose` runs all of it.

x-quorate: &quorate
  image: ${QUORATE_IMAGE:-quorate:0.1.0}
  user: "${QUORATE_UID:-1000}:${QUORATE_GID:-1000}"
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 30s
  mem_limit: 512m
  # The name of a container that is stopped is asked of the machine's own resolver; where that does not answer, it must not
  # hold up the names of those that run.
  dns_opt: ["timeout:1", "attempts:2"]

x-environment: &environment
  # Names are looked up in these threads, four by default: a few that nobody answers would block all others.
  UV_THREADPOOL_SIZE: "16"
  QUORATE_CONFIG: /etc/quorate/config.json
  QUORATE_API_HOST: 0.0.0.0
  QUORATE_API_PORT: "8080"
  QUORATE_NODE: http://127.0.0.1:8080
  QUORATE_TRACING_OTLP_URL: http://jaeger:4318
  # All of them: this is a rehearsal. See docs/TRACING.md.
  QUORATE_TRACING_SAMPLE_RATIO: ${TRACING_SAMPLE_RATIO:-1}

x-healthcheck: &healthcheck
  test: ["CMD", "quorate", "healthcheck"]
  interval: ${HEALTH_INTERVAL:-30s}
  timeout: 10s
  retries: 3
  start_period: 60s

x-etcd: &etcd
  # 3.5.28 or later: older ones let every user past its role (CVE-2026-33343).
  image: ${ETCD_IMAGE:-quay.io/coreos/etcd:v3.5.28}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 30s
  mem_limit: 2g
  healthcheck:
    # The image has no shell; etcdctl is in it. `health` would need a user.
    test: ["CMD", "etcdctl", "endpoint", "status"]
    interval: ${HEALTH_INTERVAL:-10s}
    timeout: 10s
    retries: 3
    start_period: 60s

services:
  etcd-1:
    <<: *etcd
    # No auto-compaction: the submitter compacts, behind what is in history.
    command:
      - etcd
      - --name=etcd-1
      - --data-dir=/var/lib/etcd
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd-1:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd-1:2380
      - --initial-cluster=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      - --initial-cluster-token=${ETCD_TOKEN:-quorate}
      - --initial-cluster-state=new
      - --quota-backend-bytes=${ETCD_QUOTA_BYTES:-2147483648}
      - --heartbeat-interval=${ETCD_HEARTBEAT_MS:-100}
      - --election-timeout=${ETCD_ELECTION_MS:-1000}
    volumes: ["etcd-1:/var/lib/etcd"]
  etcd-2:
    <<: *etcd
    # No auto-compaction: the submitter compacts, behind what is in history.
    command:
      - etcd
      - --name=etcd-2
      - --data-dir=/var/lib/etcd
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd-2:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd-2:2380
      - --initial-cluster=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      - --initial-cluster-token=${ETCD_TOKEN:-quorate}
      - --initial-cluster-state=new
      - --quota-backend-bytes=${ETCD_QUOTA_BYTES:-2147483648}
      - --heartbeat-interval=${ETCD_HEARTBEAT_MS:-100}
      - --election-timeout=${ETCD_ELECTION_MS:-1000}
    volumes: ["etcd-2:/var/lib/etcd"]
  etcd-3:
    <<: *etcd
    # No auto-compaction: the submitter compacts, behind what is in history.
    command:
      - etcd
      - --name=etcd-3
      - --data-dir=/var/lib/etcd
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd-3:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd-3:2380
      - --initial-cluster=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      - --initial-cluster-token=${ETCD_TOKEN:-quorate}
      - --initial-cluster-state=new
      - --quota-backend-bytes=${ETCD_QUOTA_BYTES:-2147483648}
      - --heartbeat-interval=${ETCD_HEARTBEAT_MS:-100}
      - --election-timeout=${ETCD_ELECTION_MS:-1000}
    volumes: ["etcd-3:/var/lib/etcd"]

  # A new volume is root's, and PostgreSQL archives as its own user.
  archive-owner:
    image: ${POSTGRES_IMAGE:-postgres:17-bookworm}
    user: root
    network_mode: none
    restart: on-failure
    entrypoint: ["chown", "postgres:postgres", "/archive"]
    volumes: ["postgres-archive:/archive"]
    mem_limit: 64m
  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17-bookworm}
    restart: unless-stopped
    stop_grace_period: 30s
    mem_limit: 4g
    shm_size: 256m
    depends_on:
      archive-owner: { condition: service_completed_successfully }
    environment:
      POSTGRES_USER: quorate
      POSTGRES_DB: quorate
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres-password
    command:
      - postgres
      - -cwal_level=replica
      - -carchive_mode=on
      - -carchive_timeout=300
      # Never over a file that is there: a second server on this volume must not spoil the first one's archive.
      - -carchive_command=test ! -f /archive/%f && cp %p /archive/%f.part && mv /archive/%f.part /archive/%f
    secrets: [postgres-password]
    volumes: ["postgres:/var/lib/postgresql/data", "postgres-archive:/archive"]
    healthcheck:
      test: ["CMD", "pg_isready", "-U", "quorate", "-h", "127.0.0.1"]
      interval: ${HEALTH_INTERVAL:-10s}
      timeout: 10s
      retries: 3
      start_period: 60s

  # Gives each process its user of etcd and closes etcd to all others.
  etcd-users:
    <<: *quorate
    restart: on-failure
    command: ["cluster", "secure-etcd", "/cluster"]
    volumes: ["${QUORATE_CLUSTER_DIR:-./cluster}:/cluster"]
    healthcheck: { disable: true }
    depends_on:
      etcd-1: { condition: service_healthy }
      etcd-2: { condition: service_healthy }
      etcd-3: { condition: service_healthy }
  # Writes the first charter once; afterwards it finds it there and ends.
  cluster-init:
    <<: *quorate
    restart: on-failure
    command: ["cluster", "init", "/cluster"]
    volumes: ["${QUORATE_CLUSTER_DIR:-./cluster}:/cluster:ro"]
    healthcheck: { disable: true }
    depends_on:
      etcd-users: { condition: service_completed_successfully }

  trustee-1:
    <<: *quorate
    command: ["node"]
    environment:
      <<: *environment
      QUORATE_KEY_FILE: /run/secrets/trustee-1-key
      QUORATE_EVM_KEY_FILE: /run/secrets/trustee-1-evm-key
      QUORATE_ETCD_USER_NAME: trustee-1
      QUORATE_ETCD_PASSWORD_FILE: /run/secrets/trustee-1-etcd-password
      QUORATE_API_TOKENS_FILE: /run/secrets/trustee-1-tokens
      QUORATE_TOKEN_FILE: /run/secrets/trustee-1-vote-token
      QUORATE_SUBMITTER_URL: http://submitter:8080
      QUORATE_SUBMITTER_TOKEN_FILE: /run/secrets/trustee-1-submitter-token
      QUORATE_CHARTERS_FILE: /data/charters.json
      QUORATE_JOURNAL_FILE: /data/votes.journal
      QUORATE_OUTCOMES_FILE: /data/outcomes.journal
      QUORATE_ACCUSATIONS_FILE: /data/accusations.journal
    secrets: [trustee-1-key, trustee-1-evm-key, trustee-1-etcd-password, trustee-1-tokens, trustee-1-vote-token, trustee-1-submitter-token]
    ports: ["127.0.0.1:${TRUSTEE_1_PORT:-7701}:8080"]
    volumes:
      - ${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/node.json:/etc/quorate/config.json:ro
      - trustee-1:/data
    healthcheck: *healthcheck
    depends_on:
      cluster-init: { condition: service_completed_successfully }
  trustee-2:
    <<: *quorate
    command: ["node"]
    environment:
      <<: *environment
      QUORATE_KEY_FILE: /run/secrets/trustee-2-key
      QUORATE_EVM_KEY_FILE: /run/secrets/trustee-2-evm-key
      QUORATE_ETCD_USER_NAME: trustee-2
      QUORATE_ETCD_PASSWORD_FILE: /run/secrets/trustee-2-etcd-password
      QUORATE_API_TOKENS_FILE: /run/secrets/trustee-2-tokens
      QUORATE_TOKEN_FILE: /run/secrets/trustee-2-vote-token
      QUORATE_SUBMITTER_URL: http://submitter:8080
      QUORATE_SUBMITTER_TOKEN_FILE: /run/secrets/trustee-2-submitter-token
      QUORATE_CHARTERS_FILE: /data/charters.json
      QUORATE_JOURNAL_FILE: /data/votes.journal
      QUORATE_OUTCOMES_FILE: /data/outcomes.journal
      QUORATE_ACCUSATIONS_FILE: /data/accusations.journal
    secrets: [trustee-2-key, trustee-2-evm-key, trustee-2-etcd-password, trustee-2-tokens, trustee-2-vote-token, trustee-2-submitter-token]
    ports: ["127.0.0.1:${TRUSTEE_2_PORT:-7702}:8080"]
    volumes:
      - ${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/node.json:/etc/quorate/config.json:ro
      - trustee-2:/data
    healthcheck: *healthcheck
    depends_on:
      cluster-init: { condition: service_completed_successfully }
  trustee-3:
    <<: *quorate
    command: ["node"]
    environment:
      <<: *environment
      QUORATE_KEY_FILE: /run/secrets/trustee-3-key
      QUORATE_EVM_KEY_FILE: /run/secrets/trustee-3-evm-key
      QUORATE_ETCD_USER_NAME: trustee-3
      QUORATE_ETCD_PASSWORD_FILE: /run/secrets/trustee-3-etcd-password
      QUORATE_API_TOKENS_FILE: /run/secrets/trustee-3-tokens
      QUORATE_TOKEN_FILE: /run/secrets/trustee-3-vote-token
      QUORATE_SUBMITTER_URL: http://submitter:8080
      QUORATE_SUBMITTER_TOKEN_FILE: /run/secrets/trustee-3-submitter-token
      QUORATE_CHARTERS_FILE: /data/charters.json
      QUORATE_JOURNAL_FILE: /data/votes.journal
      QUORATE_OUTCOMES_FILE: /data/outcomes.journal
      QUORATE_ACCUSATIONS_FILE: /data/accusations.journal
    secrets: [trustee-3-key, trustee-3-evm-key, trustee-3-etcd-password, trustee-3-tokens, trustee-3-vote-token, trustee-3-submitter-token]
    ports: ["127.0.0.1:${TRUSTEE_3_PORT:-7703}:8080"]
    volumes:
      - ${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/node.json:/etc/quorate/config.json:ro
      - trustee-3:/data
    healthcheck: *healthcheck
    depends_on:
      cluster-init: { condition: service_completed_successfully }
  trustee-4:
    <<: *quorate
    command: ["node"]
    environment:
      <<: *environment
      QUORATE_KEY_FILE: /run/secrets/trustee-4-key
      QUORATE_EVM_KEY_FILE: /run/secrets/trustee-4-evm-key
      QUORATE_ETCD_USER_NAME: trustee-4
      QUORATE_ETCD_PASSWORD_FILE: /run/secrets/trustee-4-etcd-password
      QUORATE_API_TOKENS_FILE: /run/secrets/trustee-4-tokens
      QUORATE_TOKEN_FILE: /run/secrets/trustee-4-vote-token
      QUORATE_SUBMITTER_URL: http://submitter:8080
      QUORATE_SUBMITTER_TOKEN_FILE: /run/secrets/trustee-4-submitter-token
      QUORATE_CHARTERS_FILE: /data/charters.json
      QUORATE_JOURNAL_FILE: /data/votes.journal
      QUORATE_OUTCOMES_FILE: /data/outcomes.journal
      QUORATE_ACCUSATIONS_FILE: /data/accusations.journal
    secrets: [trustee-4-key, trustee-4-evm-key, trustee-4-etcd-password, trustee-4-tokens, trustee-4-vote-token, trustee-4-submitter-token]
    ports: ["127.0.0.1:${TRUSTEE_4_PORT:-7704}:8080"]
    volumes:
      - ${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/node.json:/etc/quorate/config.json:ro
      - trustee-4:/data
    healthcheck: *healthcheck
    depends_on:
      cluster-init: { condition: service_completed_successfully }
  trustee-5:
    <<: *quorate
    command: ["node"]
    environment:
      <<: *environment
      QUORATE_KEY_FILE: /run/secrets/trustee-5-key
      QUORATE_EVM_KEY_FILE: /run/secrets/trustee-5-evm-key
      QUORATE_ETCD_USER_NAME: trustee-5
      QUORATE_ETCD_PASSWORD_FILE: /run/secrets/trustee-5-etcd-password
      QUORATE_API_TOKENS_FILE: /run/secrets/trustee-5-tokens
      QUORATE_TOKEN_FILE: /run/secrets/trustee-5-vote-token
      QUORATE_SUBMITTER_URL: http://submitter:8080
      QUORATE_SUBMITTER_TOKEN_FILE: /run/secrets/trustee-5-submitter-token
      QUORATE_CHARTERS_FILE: /data/charters.json
      QUORATE_JOURNAL_FILE: /data/votes.journal
      QUORATE_OUTCOMES_FILE: /data/outcomes.journal
      QUORATE_ACCUSATIONS_FILE: /data/accusations.journal
    secrets: [trustee-5-key, trustee-5-evm-key, trustee-5-etcd-password, trustee-5-tokens, trustee-5-vote-token, trustee-5-submitter-token]
    ports: ["127.0.0.1:${TRUSTEE_5_PORT:-7705}:8080"]
    volumes:
      - ${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/node.json:/etc/quorate/config.json:ro
      - trustee-5:/data
    healthcheck: *healthcheck
    depends_on:
      cluster-init: { condition: service_completed_successfully }

  submitter:
    <<: *quorate
    command: ["submitter"]
    environment:
      <<: *environment
      QUORATE_KEY_FILE: /run/secrets/submitter-key
      QUORATE_ETCD_USER_NAME: submitter
      QUORATE_ETCD_PASSWORD_FILE: /run/secrets/submitter-etcd-password
      QUORATE_CHARTERS_FILE: /data/charters.json
      QUORATE_SUBMITTER: http://127.0.0.1:8080
      QUORATE_API_TOKENS_FILE: /run/secrets/submitter-tokens
      QUORATE_TOKEN_FILE: /run/secrets/operator-token
      QUORATE_ETCD_QUOTA_BYTES: ${ETCD_QUOTA_BYTES:-2147483648}
      PGPASSFILE: /run/secrets/pgpass
    secrets: [submitter-key, submitter-etcd-password, submitter-tokens, operator-token, pgpass]
    ports: ["127.0.0.1:${SUBMITTER_PORT:-7600}:8080"]
    volumes:
      - ${QUORATE_CLUSTER_DIR:-./cluster}/submitter/submitter.json:/etc/quorate/config.json:ro
      - submitter:/data
    healthcheck: *healthcheck
    depends_on:
      cluster-init: { condition: service_completed_successfully }
      postgres: { condition: service_healthy }

  # A chain for rehearsals: --profile anvil.
  anvil:
    image: ${ANVIL_IMAGE:-quorate-anvil:0.1.0}
    profiles: [anvil]
    user: "${QUORATE_UID:-1000}:${QUORATE_GID:-1000}"
    init: true
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    stop_grace_period: 30s
    mem_limit: 512m
    command: ["--host", "0.0.0.0", "--chain-id", "31337", "--block-time", "1", "--state", "/state/anvil.json", "--state-interval", "30"]
    volumes: ["anvil:/state"]
    # What it asks is in the image.
    healthcheck:
      interval: ${HEALTH_INTERVAL:-10s}
      timeout: 10s
      retries: 3
      start_period: 60s
  anvil-setup:
    <<: *quorate
    profiles: [anvil]
    restart: on-failure
    command: ["local-chain"]
    environment:
      SUBMITTER_ADDRESS: ${QUORATE_SUBMITTER_ADDRESS:-}
    volumes: ["${QUORATE_CLUSTER_DIR:-./cluster}:/cluster"]
    healthcheck: { disable: true }
    depends_on:
      anvil: { condition: service_healthy }

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v2.55.1}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    stop_grace_period: 30s
    mem_limit: 2g
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=30d
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes: ["./deploy/prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
    healthcheck:
      test: ["CMD", "promtool", "query", "instant", "http://127.0.0.1:9090", "vector(1)"]
      interval: ${HEALTH_INTERVAL:-30s}
      timeout: 10s
      retries: 3
      start_period: 60s
  alertmanager:
    image: ${ALERTMANAGER_IMAGE:-prom/alertmanager:v0.27.0}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    stop_grace_period: 30s
    mem_limit: 256m
    command: ["--config.file=/etc/alertmanager/alertmanager.yml", "--storage.path=/alertmanager"]
    ports: ["127.0.0.1:${ALERTMANAGER_PORT:-9093}:9093"]
    volumes: ["./deploy/alertmanager:/etc/alertmanager:ro", "alertmanager:/alertmanager"]
    healthcheck:
      test: ["CMD", "amtool", "--alertmanager.url=http://127.0.0.1:9093", "config", "show"]
      interval: ${HEALTH_INTERVAL:-30s}
      timeout: 10s
      retries: 3
      start_period: 60s
  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.6.0}
    restart: unless-stopped
    stop_grace_period: 30s
    mem_limit: 512m
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    secrets: [grafana-password]
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "-", "http://127.0.0.1:3000/api/health"]
      interval: ${HEALTH_INTERVAL:-30s}
      timeout: 10s
      retries: 3
      start_period: 60s
    depends_on:
      prometheus: { condition: service_healthy }
  jaeger:
    image: ${JAEGER_IMAGE:-jaegertracing/all-in-one:1.62.0}
    restart: unless-stopped
    stop_grace_period: 30s
    mem_limit: 1g
    # No health check: its image has nothing to ask with. Bounded: what is older is forgotten.
    command: ["--memory.max-traces=20000"]
    ports: ["127.0.0.1:${JAEGER_PORT:-16686}:16686"]

volumes:
  etcd-1: {}
  etcd-2: {}
  etcd-3: {}
  postgres: {}
  postgres-archive: {}
  trustee-1: {}
  trustee-2: {}
  trustee-3: {}
  trustee-4: {}
  trustee-5: {}
  submitter: {}
  anvil: {}
  prometheus: {}
  alertmanager: {}
  grafana: {}

secrets:
  trustee-1-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/node.key" }
  trustee-1-evm-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/evm.key" }
  trustee-1-etcd-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/etcd.password" }
  trustee-1-tokens: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/tokens.json" }
  trustee-1-vote-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/vote.token" }
  trustee-1-submitter-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-1/submitter.token" }
  trustee-2-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/node.key" }
  trustee-2-evm-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/evm.key" }
  trustee-2-etcd-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/etcd.password" }
  trustee-2-tokens: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/tokens.json" }
  trustee-2-vote-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/vote.token" }
  trustee-2-submitter-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-2/submitter.token" }
  trustee-3-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/node.key" }
  trustee-3-evm-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/evm.key" }
  trustee-3-etcd-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/etcd.password" }
  trustee-3-tokens: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/tokens.json" }
  trustee-3-vote-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/vote.token" }
  trustee-3-submitter-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-3/submitter.token" }
  trustee-4-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/node.key" }
  trustee-4-evm-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/evm.key" }
  trustee-4-etcd-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/etcd.password" }
  trustee-4-tokens: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/tokens.json" }
  trustee-4-vote-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/vote.token" }
  trustee-4-submitter-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-4/submitter.token" }
  trustee-5-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/node.key" }
  trustee-5-evm-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/evm.key" }
  trustee-5-etcd-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/etcd.password" }
  trustee-5-tokens: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/tokens.json" }
  trustee-5-vote-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/vote.token" }
  trustee-5-submitter-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/trustee-5/submitter.token" }
  submitter-key: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/submitter/submitter.key" }
  submitter-etcd-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/submitter/etcd.password" }
  submitter-tokens: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/submitter/tokens.json" }
  operator-token: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/submitter/operate.token" }
  postgres-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/secrets/postgres-password" }
  pgpass: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/secrets/pgpass" }
  grafana-password: { file: "${QUORATE_CLUSTER_DIR:-./cluster}/secrets/grafana-password" }
