# The broker: accepts reports durably, answers queries, serves subscriptions.
#
# Build from the root of a clone:
#   npx nx run broker:image
#
# Run it with an init as PID 1 (`docker run --init`, `init: true`): after a failed sync the broker kills itself with
# SIGKILL, which Linux does not deliver to PID 1 from inside its container.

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
COPY --from=build /src/apps/broker/bundle/ ./
COPY docker/healthcheck.mjs ./
# The CLI, for backups and other operations.
COPY --from=build /src/apps/cli/bundle/ ./cli/
RUN chmod +x cli/main.js && ln -s /app/cli/main.js /usr/local/bin/ringwatch

ENV NODE_ENV=production \
    MALLOC_ARENA_MAX=2 \
    MALLOC_MMAP_THRESHOLD_=262144 \
    MALLOC_TRIM_THRESHOLD_=4194304 \
    RINGWATCH_LISTEN=0.0.0.0 \
    RINGWATCH_HTTP_PORT=7101 \
    RINGWATCH_GRPC_PORT=7102 \
    RINGWATCH_CLUSTER_PORT=7103 \
    RINGWATCH_RAFT_PORT=7104 \
    RINGWATCH_DATA_DIR=/var/lib/ringwatch
VOLUME /var/lib/ringwatch
EXPOSE 7101 7102 7103 7104
# The user node. Kubernetes can verify runAsNonRoot only for a numeric id.
USER 1000

HEALTHCHECK --interval=10s --timeout=5s --start-period=20s --retries=3 CMD ["node", "healthcheck.mjs"]
CMD ["node", "main.js"]
