/**
 * Single calls to the service API of a Consul agent, for a caller that registers services on behalf of other
 * servers and schedules the calls itself. A process registers its own services with `ConsulServices`.
 */
import { handleConsulRequest } from '../embedded/consul-http.ts';
import { EmbeddedConsul } from '../embedded/embedded-consul.ts';
import { consulFault } from '../link/consul-fault.ts';
import { ConsulLink } from '../link/consul-link.ts';
import type { ConsulOptions } from '../link/consul-options.ts';
import { byPath, type Send } from '../link/npm-consul.ts';
import { checksWithIds, registrationOf, type Health, type ServiceDefinition } from './definition.ts';

/** A service that the agent has. */
export interface RegisteredService {
  readonly id: string;
  readonly meta: Readonly<Record<string, string>>;
}

/** Every method throws the faults of `consulFault`. */
export class ServiceRegistry {
  readonly #consul: ConsulLink | EmbeddedConsul;

  constructor(consul: ConsulOptions | EmbeddedConsul) {
    this.#consul = consul instanceof EmbeddedConsul ? consul : new ConsulLink(consul);
  }

  /** Lists the agent's services that the token may read. */
  async list(signal: AbortSignal): Promise<readonly RegisteredService[]> {
    const send: Send = ({ agent }, common) => agent.service.list(common);
    const body = await this.#send('GET', '/agent/services', undefined, signal, send);
    const services = body as Record<string, { readonly Meta?: RegisteredService['meta'] | null }>;
    return Object.entries(services).map(([id, { Meta }]) => ({ id, meta: Meta ?? {} }));
  }

  /** Registers a service. Its checks are critical until the first {@link report}. */
  async register(definition: ServiceDefinition, signal: AbortSignal): Promise<void> {
    await this.#send('PUT', '/agent/service/register', registrationOf(definition), signal);
  }

  /** Updates the TTL checks of a service. @throws {Fault} `not_found` if the agent has lost the service. */
  async report(definition: ServiceDefinition, health: Health, signal: AbortSignal): Promise<void> {
    const body = { Status: health.status, Output: health.output };
    for (const [id] of checksWithIds(definition))
      await this.#send('PUT', `/agent/check/update/${encodeURIComponent(id)}`, body, signal);
  }

  async deregister(id: string, signal: AbortSignal): Promise<void> {
    const send: Send = ({ agent }, common) => agent.service.deregister({ id, ...common });
    await this.#send('PUT', `/agent/service/deregister/${encodeURIComponent(id)}`, undefined, signal, send);
  }

  /** Closes the connections. The services stay registered. */
  close(): void {
    if (this.#consul instanceof ConsulLink) this.#consul.close();
  }

  /** @param send the equivalent request to a remote Consul. */
  async #send(
    method: 'GET' | 'PUT',
    path: string,
    body: unknown,
    signal: AbortSignal,
    send: Send = byPath({ method, path, body }),
  ): Promise<unknown> {
    const consul = this.#consul;
    // These calls are idempotent, so they are retried like reads.
    if (consul instanceof ConsulLink) return (await consul.ask(send, { signal })).body;
    const response = await handleConsulRequest(consul, {
      method,
      path: `/v1${path}`,
      query: new URLSearchParams(),
      body: Buffer.from(JSON.stringify(body ?? {})),
    });
    if (response.status !== 200) throw consulFault({ statusCode: response.status, response });
    return method === 'GET' ? JSON.parse(String(response.body)) : undefined;
  }
}
