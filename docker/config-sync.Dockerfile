# config-sync: writes configuration to Consul and to its Redis copy.
#
# Build from the root of a clone:
#   docker build -f docker/config-sync.Dockerfile -t ringwatch-config-sync .

# The stage is identical in all four Dockerfiles, so the build cache runs it once.
FROM node:24.21.0-trixie-slim AS build
WORKDIR /src
COPY . .
RUN node tools/run.mjs nx run-many -t bundle -p agent,broker,config-sync,visualization-gateway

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
