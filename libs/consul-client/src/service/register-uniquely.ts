/** Registers a service whose id another process may use too, as containers with one host name do. */
import { sleep, type Clock } from '@ringwatch/kernel';
import type { Consul } from '../consul.ts';
import type { RegisterOptions } from './consul-services.ts';
import { serviceIdOf, type ServiceDefinition } from './definition.ts';

/** Of two processes that start together, the later one replaces the entry within this time. */
export const RECHECK_MS = 5_000;

/** Uses `fallbackId` if a live instance at another address has the id, or takes it right afterwards. */
export async function registerUniquely(
  { services, discovery }: Pick<Consul, 'services' | 'discovery'>,
  definition: ServiceDefinition,
  options: RegisterOptions & { readonly signal: AbortSignal },
  clock: Clock,
): Promise<void> {
  const { name, address, fallbackId } = definition;
  if (fallbackId === undefined) {
    await services.register(definition, options);
    return;
  }
  const isTaken = async (): Promise<boolean> => {
    const found = await discovery.find(name, { health: 'any' }).catch(() => undefined);
    const holder = found?.instances.find(({ id }) => id === serviceIdOf(definition));
    return holder !== undefined && holder.address !== address && holder.status !== 'critical';
  };
  if (!(await isTaken())) {
    const registration = await services.register(definition, options);
    await sleep(clock, RECHECK_MS, options.signal);
    if (options.signal.aborted || !(await isTaken())) return;
    await registration.abandon();
  }
  await services.register({ ...definition, id: fallbackId }, options);
}
