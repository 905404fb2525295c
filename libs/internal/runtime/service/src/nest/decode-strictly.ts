/**
 * Reports undecodable requests as client errors. By default grpc-js returns INTERNAL when a deserialiser
 * throws, and the wire reader silently replaces invalid UTF-8.
 *
 * 1. The wrapped deserialisers never throw: they return an {@link Undecodable} instead of the message.
 * 2. The interceptor ends such a call with INVALID_ARGUMENT, and the handler never sees the message.
 *
 * Tested by bootstrap.isolated.spec.ts.
 */
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { ServerInterceptingCall, type MethodDefinition, type ServerInterceptor } from '@grpc/grpc-js';
import { Fault } from '@ringwatch/kernel';
import { faultToGrpc } from '../fault-mapping.ts';

/** Services by full name, methods by RPC name: what `@grpc/proto-loader` would produce. */
export type PackageDefinition = Readonly<
  Record<string, Readonly<Record<string, MethodDefinition<unknown, unknown>>>>
>;

/** Stands in for a request message that could not be decoded. */
export class Undecodable {
  readonly cause: unknown;

  constructor(cause: unknown) {
    this.cause = cause;
  }

  get fault(): Fault {
    const { cause } = this;
    if (cause instanceof Fault) return cause;
    const detail = cause instanceof Error ? cause.message : 'not a message of this method';
    return new Fault('invalid_argument', detail, { reason: 'undecodable_message' });
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Wraps the ts-proto deserialisers of `definition` so that they return errors instead of throwing. */
export function decodeStrictly(definition: PackageDefinition): PackageDefinition {
  return mapMethods(definition, strictMethod);
}

export function mapMethods(
  definition: PackageDefinition,
  map: (method: MethodDefinition<unknown, unknown>) => MethodDefinition<unknown, unknown>,
): PackageDefinition {
  return mapValues(definition, (service) => mapValues(service, map));
}

function strictMethod(method: MethodDefinition<unknown, unknown>): MethodDefinition<unknown, unknown> {
  // Generated decoders accept a reader instead of bytes, which is the only way to pass a strict text decoder.
  const decode = method.requestDeserialize as unknown as (reader: BinaryReader) => unknown;
  return {
    ...method,
    requestDeserialize: (bytes) => {
      try {
        return decode(new BinaryReader(bytes, (text) => utf8.decode(text)));
      } catch (error) {
        return new Undecodable(error);
      }
    },
  };
}

/** Ends calls that carry an {@link Undecodable}. */
export const refuseUndecodable: ServerInterceptor = (_method, call) =>
  new ServerInterceptingCall(call, {
    start: (next) =>
      next({
        onReceiveMessage: (message: unknown, forward) => {
          if (!(message instanceof Undecodable)) return forward(message);
          call.sendStatus(faultToGrpc(message.fault));
        },
      }),
  });

function mapValues<V, W>(record: Readonly<Record<string, V>>, map: (value: V) => W): Record<string, W> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));
}
