/** A Consul that the contract suites run over: the embedded Consul, an agent, or several servers. */
import type { ConsulOptions } from './index.ts';

export interface ConsulUnderTest {
  readonly name: string;
  readonly options: ConsulOptions;
  /** An agent runs checks, carries events and has a log; the embedded Consul does not. */
  readonly isAgent: boolean;
  /** Sends a raw request that bypasses the client under test. */
  readonly ask: (method: string, path: string, body?: string) => Promise<Response>;
}

export function consulUnderTest(name: string, options: ConsulOptions, isAgent: boolean): ConsulUnderTest {
  const headers = { 'x-consul-token': options.token ?? '' };
  const ask = (method: string, path: string, body?: string): Promise<Response> =>
    fetch(`${options.url}${path}`, { method, headers, ...(body !== undefined && { body }) });
  return { name, options, isAgent, ask };
}
