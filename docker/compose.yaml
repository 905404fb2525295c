# The whole system on Redis and Consul, with three brokers, on one machine. From the root of a clone:
#
#   docker compose -f docker/compose.yaml up --build
#
# Then open http://127.0.0.1:7301/. Authentication is off, so ports are published on loopback only.
name: ringwatch

x-app: &app
  restart: unless-stopped
  # Reaps children and lets the broker kill itself with SIGKILL, which Linux does not deliver to PID 1 from inside.
  init: true
  # Longer than the 20 s that a graceful shutdown may take.
  stop_grace_period: 25s
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  redis:
    image: redis:8
    # Eviction would lose history, so a full Redis rejects writes instead.
    command: [redis-server, --appendonly, 'yes', --maxmemory-policy, noeviction]
    restart: unless-stopped
    volumes: ['redis:/data']
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 5s
      timeout: 3s
      retries: 5

  consul:
    image: hashicorp/consul:1.20
    command:
      - agent
      - -server
      - -bootstrap-expect=1
      - -client=0.0.0.0
      - -data-dir=/consul/data
      # By default, a server refuses to start after seven days offline. A single server has no newer peers.
      - -hcl=server_rejoin_age_max="876000h"
    restart: unless-stopped
    volumes: ['consul:/consul/data']
    healthcheck:
      # Prints the leader's address in quotes, or two quotes while there is none.
      test: [CMD-SHELL, 'wget -qO- http://127.0.0.1:8500/v1/status/leader | grep -q :']
      interval: 5s
      timeout: 3s
      retries: 12

  config-sync:
    <<: *app
    build: { context: .., dockerfile: docker/config-sync.Dockerfile }
    image: ringwatch-config-sync
    environment:
      RINGWATCH_INSECURE: 'true'
      RINGWATCH_PROCESS_NAME: compose
      RINGWATCH_BROKERS: broker:7102,broker-2:7102,broker-3:7102
      RINGWATCH_CONSUL_URL: http://consul:8500
      RINGWATCH_REDIS_URL: redis://redis:6379
    ports: ['127.0.0.1:7201:7201', '127.0.0.1:7202:7202']
    volumes: ['config-sync:/var/lib/ringwatch']
    depends_on:
      consul: { condition: service_healthy }
      redis: { condition: service_healthy }

  broker: &broker
    <<: *app
    build: { context: .., dockerfile: docker/broker.Dockerfile }
    image: ringwatch-broker
    environment: &broker-environment
      RINGWATCH_INSECURE: 'true'
      RINGWATCH_REDIS_URL: redis://redis:6379
      RINGWATCH_CONSUL_URL: http://consul:8500
      RINGWATCH_PROCESS_NAME: compose
      RINGWATCH_ADVERTISE: broker
      RINGWATCH_PEERS: broker-2:7103,broker-3:7103
    ports: ['127.0.0.1:7101:7101', '127.0.0.1:7102:7102']
    volumes: ['broker:/var/lib/ringwatch']
    depends_on:
      consul: { condition: service_healthy }
      redis: { condition: service_healthy }

  broker-2:
    <<: *broker
    # Concurrent builds of one image name can conflict, so each service has its own name.
    image: ringwatch-broker-2
    environment:
      <<: *broker-environment
      RINGWATCH_PROCESS_NAME: compose-2
      RINGWATCH_ADVERTISE: broker-2
      RINGWATCH_PEERS: broker:7103,broker-3:7103
    ports: ['127.0.0.1:7111:7101', '127.0.0.1:7112:7102']
    volumes: ['broker-2:/var/lib/ringwatch']

  broker-3:
    <<: *broker
    image: ringwatch-broker-3
    environment:
      <<: *broker-environment
      RINGWATCH_PROCESS_NAME: compose-3
      RINGWATCH_ADVERTISE: broker-3
      RINGWATCH_PEERS: broker:7103,broker-2:7103
    ports: ['127.0.0.1:7121:7101', '127.0.0.1:7122:7102']
    volumes: ['broker-3:/var/lib/ringwatch']

  visualization-gateway:
    <<: *app
    build: { context: .., dockerfile: docker/visualization-gateway.Dockerfile }
    image: ringwatch-visualization-gateway
    environment:
      RINGWATCH_INSECURE: 'true'
      RINGWATCH_BROKERS: broker:7102,broker-2:7102,broker-3:7102
      RINGWATCH_CONSUL_URL: http://consul:8500
      RINGWATCH_CONFIG_REDIS_URL: redis://redis:6379
      RINGWATCH_PROCESS_NAME: compose
      RINGWATCH_BACKENDS: store=redis,config=consul
    ports: ['127.0.0.1:7301:7301']
    volumes: ['visualization-gateway:/var/lib/ringwatch']
    depends_on:
      broker: { condition: service_healthy }

  # Measures the machine through /host. With Docker Desktop, the machine is Docker's virtual machine.
  agent:
    <<: *app
    build: { context: .., dockerfile: docker/agent.Dockerfile }
    image: ringwatch-agent
    environment:
      RINGWATCH_INSECURE: 'true'
      RINGWATCH_BROKERS: broker:7102,broker-2:7102,broker-3:7102
      RINGWATCH_HOST_ID: compose
      RINGWATCH_HOST_ROOT: /host
    volumes: ['agent:/var/lib/ringwatch', '/:/host:ro']
    depends_on:
      broker: { condition: service_healthy }

volumes:
  redis:
  consul:
  config-sync:
  broker:
  broker-2:
  broker-3:
  visualization-gateway:
  agent:
