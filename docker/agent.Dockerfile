# The agent: collects metrics and sends them to the brokers.
#
# Build from the root of a clone:
#   npx nx run agent:image
#
# To measure the machine instead of the container, mount the machine's root and set --host-root:
#   docker run --init -v /:/host:ro,rslave -e RINGWATCH_HOST_ROOT=/host … ringwatch-agent

FROM node:26.15.1-trixie-slim AS build
WORKDIR /src
COPY . .
# This stage is identical in all four Dockerfiles, so the layer cache runs it once. The dependencies are removed
# in the same step, because they would make the layer ten times larger.
RUN node tools/run.mjs nx run-many -t bundle --output-style=static && rm -rf node_modules .nx ~/.npm

FROM node:26.15.1-trixie-slim

# A user id that the image does not know runs with group 0.
RUN install -d -o node -g root -m 775 /var/lib/ringwatch
WORKDIR /app
COPY --from=build /src/apps/agent/bundle/ ./
COPY docker/healthcheck.mjs ./

ENV NODE_ENV=production \
    MALLOC_ARENA_MAX=2 \
    RINGWATCH_LISTEN=0.0.0.0 \
    RINGWATCH_HTTP_PORT=7401 \
    RINGWATCH_DATA_DIR=/var/lib/ringwatch
VOLUME /var/lib/ringwatch
EXPOSE 7401
# The user node. Kubernetes can verify runAsNonRoot only for a numeric id.
USER 1000

HEALTHCHECK --interval=10s --timeout=5s --start-period=20s --retries=3 CMD ["node", "healthcheck.mjs"]
CMD ["node", "main.js"]
