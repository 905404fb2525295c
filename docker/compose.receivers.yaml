# Adds notifications to compose.yaml. RECEIVERS_DIR is a folder with receivers.yml and the files that it names:
#
#   RECEIVERS_DIR=$HOME/ringwatch-receivers docker compose -f docker/compose.yaml -f docker/compose.receivers.yaml up
x-notifier: &notifier
  environment:
    RINGWATCH_RECEIVERS: /etc/ringwatch/receivers/receivers.yml
    RINGWATCH_EXTERNAL_URL: http://127.0.0.1:7301
  volumes:
    - '${RECEIVERS_DIR:?set it to the folder of receivers.yml}:/etc/ringwatch/receivers:ro'

# Any broker or gateway may send an alert.
services:
  broker: *notifier
  broker-2: *notifier
  broker-3: *notifier
  visualization-gateway: *notifier
