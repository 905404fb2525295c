/**
 * Selects the addresses that a client tries.
 *
 * 1. While Consul lists a usable instance, they are those of the usable instances.
 * 2. Otherwise health is no guide, and they are those of all instances that were registered since then.
 */
import { formatHostPort, type Clock } from '@ringwatch/kernel';
import type { ServiceInstance } from './instance.ts';
import type { SavedAddresses } from './saved-addresses.ts';

type Instance = Pick<ServiceInstance, 'address' | 'port' | 'status'>;

export class AddressSelection {
  /** The monotonic time until which each registered address is selected: Infinity while it is usable. */
  #untilMs = new Map<string, number>();
  #hasUsable = false;

  /** @param graceMs how long an instance stays selected after it has become critical. */
  constructor(
    private readonly saved: SavedAddresses,
    private readonly clock: Clock,
    private readonly graceMs: number,
  ) {}

  /** @param instances all registered instances, including the critical ones. */
  update(instances: readonly Instance[]): void {
    const usable = new Set(instances.filter(({ status }) => status !== 'critical').map(formatInstance));
    const registered = instances.map(formatInstance);
    const graceEndMs = this.clock.monotonicMs() + this.graceMs;
    const previous = this.#untilMs;
    this.#untilMs = new Map();
    for (const address of registered) {
      const criticalUntilMs = Math.min(previous.get(address) ?? -Infinity, graceEndMs);
      this.#untilMs.set(address, usable.has(address) ? Infinity : criticalUntilMs);
    }
    this.#hasUsable = usable.size > 0;
    // Consul deregisters an instance that stays critical, even if it is running.
    this.saved.update(this.#hasUsable ? registered : [...registered, ...this.saved.current]);
  }

  /** @param isCurrent false while Consul fails, so that the health of the last update may be outdated. */
  list(isCurrent: boolean): readonly string[] {
    if (!isCurrent || !this.#hasUsable) return this.saved.current;
    const nowMs = this.clock.monotonicMs();
    return [...this.#untilMs].filter(([, untilMs]) => nowMs < untilMs).map(([address]) => address);
  }
}

function formatInstance({ address, port }: Instance): string {
  return formatHostPort(address, port);
}
