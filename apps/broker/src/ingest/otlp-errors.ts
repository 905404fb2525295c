/**
 * Converts the problem documents of the OTLP routes to the `Status` that OTLP requires. A hook also covers
 * the errors that precede the handler, such as 401 and 413. Tested by otlp.e2e.spec.ts.
 */
import type { NestFastifyApplication } from '@nestjs/platform-fastify';
import { Fault } from '@ringwatch/kernel';
import { encodingOf } from '@ringwatch/otlp';
import { faultToGrpc } from '@ringwatch/service';
import type { onSendHookHandler } from 'fastify';

const PROBLEM = 'application/problem+json';
/** By path, the request types that get a `Status`. The others get a problem document. */
const STATUS_TYPES = new Map([
  ['/v1/metrics', ['application/x-protobuf', 'application/json']],
  ['/otlp/v1/metrics', ['application/x-protobuf']],
]);

/** Must run before the routes are registered. */
export function useOtlpErrors(app: NestFastifyApplication): void {
  const fastify = app.getHttpAdapter().getInstance();
  fastify.addHook('onRoute', (route) => {
    const types = STATUS_TYPES.get(route.url);
    if (types !== undefined) route.onSend = [route.onSend ?? [], statusHook(types)].flat();
  });
}

function statusHook(types: readonly string[]): onSendHookHandler {
  return ({ raw: { headers } }, reply, payload, done) => {
    const isProblem = String(reply.getHeader('content-type')).startsWith(PROBLEM);
    if (!isProblem || headers.accept?.includes(PROBLEM)) return done(null, payload);
    const type = types.find((one) => headers['content-type']?.toLowerCase().startsWith(one));
    if (type === undefined) return done(null, payload);
    const problem = JSON.parse(payload as string) as Pick<Fault, 'code' | 'detail'>;
    const { code } = faultToGrpc(new Fault(problem.code, problem.detail));
    void reply.type(type);
    done(null, encodingOf(type).encodeStatus({ code, message: problem.detail }));
  };
}
