# config-sync: writes configuration to Consul and to its Redis copy.
#
# Build from the root of a clone:
#   docker build -f docker/config-sync.Dockerfile -t ringwatch-config-sync .

FROM node:24.21.0-trixie-slim AS build
WORKDIR /src
COPY . .
# Installs the dependencies, in a layer that all four images share.
RUN node tools/run.mjs true
RUN node tools/run.mjs nx build config-sync

FROM node:24.21.0-trixie-slim

RUN install -d -o node -g node /var/lib/ringwatch
WORKDIR /app
COPY --from=build /src/apps/config-sync/bundle/ ./
COPY docker/healthcheck.mjs ./

ENV NODE_ENV=production \
    MALLOC_ARENA_MAX=2 \
    RINGWATCH_LISTEN=0.0.0.0 \
    RINGWATCH_HTTP_PORT=7201 \
    RINGWATCH_GRPC_PORT=7202 \
    RINGWATCH_DATA_DIR=/var/lib/ringwatch
VOLUME /var/lib/ringwatch
EXPOSE 7201 7202
USER node

HEALTHCHECK --interval=10s --timeout=5s --start-period=20s --retries=3 CMD ["node", "healthcheck.mjs"]
CMD ["node", "main.js"]
