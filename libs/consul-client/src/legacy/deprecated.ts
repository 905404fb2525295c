/** Exports of earlier releases that have a replacement. */
import { handleConsulRequest } from '../embedded/consul-http.ts';
import { EmbeddedConsul, type EmbeddedConsulOptions } from '../embedded/embedded-consul.ts';
import { KV_PATH as KV_PREFIX } from '../embedded/kv-http.ts';
import type { ConsulRequest, ConsulResponse } from '../embedded/request.ts';
import type { ConsulOptions } from '../link/consul-options.ts';

/** @deprecated Use {@link ConsulOptions}. */
export type ConsulKvOptions = ConsulOptions;
/** @deprecated Use {@link EmbeddedConsul}. */
export const EmbeddedKv = EmbeddedConsul;
/** @deprecated Use {@link EmbeddedConsul}. */
export type EmbeddedKv = EmbeddedConsul;
/** @deprecated Use {@link EmbeddedConsulOptions}. */
export type EmbeddedKvOptions = EmbeddedConsulOptions;
/** @deprecated Use {@link handleConsulRequest}. */
export const handleKvRequest = handleConsulRequest;
/** @deprecated Mount {@link handleConsulRequest} under `CONSUL_PATH`. */
export const KV_PATH = KV_PREFIX;
/** @deprecated Use {@link ConsulRequest}. */
export type KvRequest = ConsulRequest;
/** @deprecated Use {@link ConsulResponse}. */
export type KvResponse = ConsulResponse;
