# The broker: accepts reports durably, answers queries, serves subscriptions.
#
# Build from the root of a clone:
#   docker build -f docker/broker.Dockerfile -t ringwatch-broker .
#
# Run it with an init as PID 1 (`docker run --init`, `init: true`): after a failed sync the broker kills itself with
# SIGKILL, which Linux does not deliver to PID 1 from inside its container.

FROM node:24.21.0-trixie-slim AS build
WORKDIR /src
COPY . .
# Installs the dependencies, in a layer that all four images share.
RUN node tools/run.mjs true
RUN node tools/run.mjs nx build broker

FROM node:24.21.0-trixie-slim

RUN install -d -o node -g node /var/lib/ringwatch
WORKDIR /app
COPY --from=build /src/apps/broker/bundle/ ./
COPY docker/healthcheck.mjs ./

ENV NODE_ENV=production \
    MALLOC_ARENA_MAX=2 \
    RINGWATCH_LISTEN=0.0.0.0 \
    RINGWATCH_HTTP_PORT=7101 \
    RINGWATCH_GRPC_PORT=7102 \
    RINGWATCH_CLUSTER_PORT=7103 \
    RINGWATCH_RAFT_PORT=7104 \
    RINGWATCH_DATA_DIR=/var/lib/ringwatch
VOLUME /var/lib/ringwatch
EXPOSE 7101 7102 7103 7104
USER node

HEALTHCHECK --interval=10s --timeout=5s --start-period=20s --retries=3 CMD ["node", "healthcheck.mjs"]
CMD ["node", "main.js"]
