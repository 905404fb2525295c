/** The request body of remote read. As in Prometheus, it is snappy and protobuf whatever its headers say. */
import { Fault } from '@ringwatch/kernel';
import { API_PREFIX } from '@ringwatch/query-frontend';
import { PROTOBUF_TYPE, READ_REQUEST_BYTES_MAX } from '@ringwatch/remote-read';
import type { FastifyInstance, FastifyRequest, onRequestHookHandler } from 'fastify';

export const READ_PATH = `${API_PREFIX}read`;

export function useReadBodies(fastify: FastifyInstance): void {
  fastify.addHook('onRoute', (route) => {
    if (route.url !== READ_PATH) return;
    route.bodyLimit = READ_REQUEST_BYTES_MAX;
    route.onRequest = selectParser;
  });
  fastify.addContentTypeParser(
    PROTOBUF_TYPE,
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) => {
      if (request.routeOptions.url === READ_PATH || request.is404) return body;
      throw new Fault('invalid_argument', `send application/json, not ${PROTOBUF_TYPE}`, {
        reason: 'unsupported_media_type',
      });
    },
  );
}

const selectParser: onRequestHookHandler = ({ raw: { headers } }, _reply, done) => {
  headers['content-type'] = PROTOBUF_TYPE;
  done();
};
