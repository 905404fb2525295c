/** Runs a handler of grpc-js for a call of another transport. Check its private members when upgrading it. */
import type { Server, ServerInterceptingCallInterface as Call, ServerInterceptor } from '@grpc/grpc-js';
import type { StreamMethod } from '../framed/served-streams.ts';

interface Handler extends Pick<StreamMethod, 'serialize' | 'deserialize'> {
  readonly type: 'unary' | 'clientStream' | 'serverStream' | 'bidi';
}

interface ServerInternals {
  readonly handlers: ReadonlyMap<string, Handler>;
  _runHandlerForCall(call: Call, handler: Handler): void;
}

/** @param interceptors wrap each call, innermost first. */
export function findRegisteredMethod(
  server: Server,
  path: string,
  interceptors: readonly ServerInterceptor[],
): StreamMethod | undefined {
  const internals = server as unknown as ServerInternals;
  const handler = internals.handlers.get(path);
  if (handler === undefined) return undefined;
  const { type, serialize, deserialize } = handler;
  const definition = {
    path,
    requestStream: type === 'clientStream' || type === 'bidi',
    responseStream: type === 'serverStream' || type === 'bidi',
    requestDeserialize: deserialize,
    responseSerialize: serialize,
  };
  const serve = (wire: Call): void => {
    const call = interceptors.reduce<Call>((inner, intercept) => intercept(definition, inner), wire);
    internals._runHandlerForCall(call, handler);
  };
  return { serialize, deserialize, serve };
}
