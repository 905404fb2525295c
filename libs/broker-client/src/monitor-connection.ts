/** The transport of queries to one broker. An app can replace grpc-js with its framework's client. */
import {
  Client,
  Metadata,
  type CallOptions,
  type ChannelCredentials,
  type MethodDefinition,
} from '@grpc/grpc-js';
import { MonitorServiceService, RetirementServiceService } from '@ringwatch/contracts';
import { CHANNEL_OPTIONS } from './channel.ts';

const METHODS = { ...MonitorServiceService, ...RetirementServiceService };

/** An rpc of `MonitorService` or `RetirementService`, named as in the generated client. */
export type MonitorMethod =
  | Exclude<keyof typeof MonitorServiceService, 'subscribe' | 'streamMetrics'>
  | keyof typeof RetirementServiceService;

/** Receives the messages of a call, and then its end. An RxJS observer has the same shape. */
export interface CallObserver {
  readonly next: (message: unknown) => void;
  /** @param error the `ServiceError` of grpc-js. */
  readonly error: (error: unknown) => void;
  readonly complete: () => void;
}

export interface MonitorConnection {
  /** Starts a unary or server-streaming call. @returns a function that cancels it. */
  call(method: MonitorMethod, request: object, options: CallOptions, observer: CallObserver): () => void;
  close(): void;
}

/** Opens a connection to `host:port`. It should use {@link CHANNEL_OPTIONS}. */
export type Connect = (address: string, credentials: ChannelCredentials) => MonitorConnection;

export const connectGrpc: Connect = (address, credentials) => {
  const client = new Client(address, credentials, CHANNEL_OPTIONS);
  return {
    call: (method, request, options, { next, error, complete }) => {
      const definition = METHODS[method] as unknown as MethodDefinition<object, unknown>;
      const { path, requestSerialize, responseDeserialize } = definition;
      const args = [path, requestSerialize, responseDeserialize, request, new Metadata(), options] as const;
      const call = definition.responseStream
        ? client
            .makeServerStreamRequest(...args)
            .on('data', next)
            .on('error', error)
            .on('end', complete)
        : client.makeUnaryRequest(...args, (failure, reply) => {
            if (failure !== null) return error(failure);
            next(reply);
            complete();
          });
      return () => call.cancel();
    },
    close: () => client.close(),
  };
};
