/**
 * Lets a controller decode its own body. A route with `@BinaryBody(limit)` receives `@Body()` as the bytes
 * that were sent, whatever their Content-Type. The sender's headers are in
 * `request.raw.headers`.
 */
import { RouteConfig, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Fault } from '@ringwatch/kernel';
import type { FastifyRequest, onRequestHookHandler } from 'fastify';

const BINARY_TYPE = 'application/vnd.ringwatch.bytes';

/** @param bytesMax the limit on the body as received. A larger body is refused with 413, unread. */
export function BinaryBody(bytesMax: number): MethodDecorator {
  return RouteConfig({ binaryBytesMax: bytesMax });
}

/** Must run before the routes are registered. */
export function useBinaryBodies(app: NestFastifyApplication): void {
  const fastify = app.getHttpAdapter().getInstance();
  fastify.addHook('onRoute', (route) => {
    const bytesMax = bytesMaxOf(route.config);
    if (bytesMax === undefined) return;
    route.bodyLimit = bytesMax;
    route.onRequest = [route.onRequest ?? [], selectBinaryParser].flat();
  });
  fastify.addContentTypeParser(
    BINARY_TYPE,
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) => {
      if (bytesMaxOf(request.routeOptions.config) !== undefined) return body;
      throw new Fault('invalid_argument', `send application/json, not ${BINARY_TYPE}`, {
        reason: 'unsupported_media_type',
      });
    },
  );
}

/** Fastify selects a parser by Content-Type alone. Assigning `headers` leaves `raw.headers` unchanged. */
const selectBinaryParser: onRequestHookHandler = (request, _reply, done) => {
  request.headers = { 'content-type': BINARY_TYPE };
  done();
};

function bytesMaxOf(config: object | undefined): number | undefined {
  return config !== undefined && 'binaryBytesMax' in config ? Number(config.binaryBytesMax) : undefined;
}
