/** Compresses large JSON and federation responses if the client accepts gzip, outside the main thread. */
import { pipeline, Readable } from 'node:stream';
import { constants, createGzip } from 'node:zlib';
import { PROMETHEUS_ROOT } from '@ringwatch/query-frontend';
import type { FastifyInstance, FastifyReply } from 'fastify';

/** A smaller response takes less time on a network than in the compressor. */
export const COMPRESSED_BYTES_MIN = 64 * 1024;
const FEDERATE_PATH = `${PROMETHEUS_ROOT}federate`;
const GZIP_OPTIONS = { level: constants.Z_BEST_SPEED, chunkSize: 64 * 1024 };

export function compressResponses(fastify: FastifyInstance): void {
  fastify.addHook('onSend', (request, reply, payload, done) => {
    if (!isCompressible(reply, payload)) return done();
    void reply.header('vary', [reply.getHeader('vary') ?? [], 'accept-encoding'].flat().join(', '));
    if (request.method === 'HEAD' || !acceptsGzip(request.headers['accept-encoding'])) return done();
    void reply.header('content-encoding', 'gzip').removeHeader('content-length');
    const source = payload instanceof Readable ? payload : Readable.from([payload]);
    // Fastify handles the errors of the stream that it sends.
    done(
      null,
      pipeline(source, createGzip(GZIP_OPTIONS), () => undefined),
    );
  });
}

/** An entity tag names one encoding, and a stream without a length may have to be delivered line by line. */
function isCompressible(reply: FastifyReply, payload: unknown): boolean {
  const isWhole = typeof payload === 'string' || Buffer.isBuffer(payload);
  const size = isWhole ? payload.length : Number(reply.getHeader('content-length') ?? 0);
  if (size < COMPRESSED_BYTES_MIN || reply.hasHeader('etag') || reply.hasHeader('content-encoding'))
    return false;
  const type = String(reply.getHeader('content-type'));
  const isResult = type.startsWith('application/json') || reply.request.routeOptions.url === FEDERATE_PATH;
  return isResult && (isWhole || payload instanceof Readable);
}

function acceptsGzip(header = ''): boolean {
  return header.split(',').some((coding) => {
    const [name, quality = 'q=1'] = coding
      .toLowerCase()
      .split(';')
      .map((part) => part.trim());
    return name === 'gzip' && Number(quality.slice(2)) > 0;
  });
}
