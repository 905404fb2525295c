# The visualization gateway: REST, live push and the page.
#
# Build from the root of a clone:
#   docker build -f docker/visualization-gateway.Dockerfile -t ringwatch-visualization-gateway .

FROM node:24.21.0-trixie-slim AS build
WORKDIR /src
COPY . .
# Installs the dependencies, in a layer that all four images share.
RUN node tools/run.mjs true
RUN node tools/run.mjs nx build visualization-gateway

FROM node:24.21.0-trixie-slim

RUN install -d -o node -g node /var/lib/ringwatch
WORKDIR /app
COPY --from=build /src/apps/visualization-gateway/bundle/ ./
COPY docker/healthcheck.mjs ./
# Adds Deno for the image's platform. To enable QUIC, set RINGWATCH_QUIC_PORT and publish that UDP port.
RUN npm install --ignore-scripts --no-audit --no-fund --cache /tmp/npm && rm -r /tmp/npm

ENV NODE_ENV=production \
    MALLOC_ARENA_MAX=2 \
    RINGWATCH_LISTEN=0.0.0.0 \
    RINGWATCH_HTTP_PORT=7301 \
    RINGWATCH_DATA_DIR=/var/lib/ringwatch
VOLUME /var/lib/ringwatch
EXPOSE 7301
USER node

HEALTHCHECK --interval=10s --timeout=5s --start-period=20s --retries=3 CMD ["node", "healthcheck.mjs"]
CMD ["node", "main.js"]
