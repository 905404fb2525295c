/**
 * The services and checks of the embedded Consul's single node. It has no timers: the owner expires items.
 */
import { BoundedMap } from './bounded-map.ts';
import type { HealthStatus } from '../service/instance.ts';

export interface StoredService {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly tags: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  readonly weights: { readonly Passing: number; readonly Warning: number };
  readonly createIndex: number;
  readonly modifyIndex: number;
}

export interface StoredCheck {
  readonly id: string;
  readonly name: string;
  readonly status: HealthStatus;
  readonly output: string;
  /** '' for a check of the node. */
  readonly serviceId: string;
  /** The check turns critical after this many milliseconds without an update. Unset means never. */
  readonly ttlMs?: number;
  /**
   * The service is deregistered after the check is critical for this many milliseconds. Unset means never.
   */
  readonly deregisterAfterMs?: number;
  readonly createIndex: number;
  readonly modifyIndex: number;
}

type New<T> = Omit<T, 'createIndex' | 'modifyIndex'>;

/** If `status` is omitted, an existing check keeps its status and a new check starts as critical. */
export type NewCheck = Omit<New<StoredCheck>, 'status' | 'output'> &
  Partial<Pick<StoredCheck, 'status' | 'output'>>;

export class ServiceTable {
  #index: number;
  readonly #services: BoundedMap<StoredService>;
  readonly #checks: BoundedMap<StoredCheck>;

  private constructor(index: number, services: BoundedMap<StoredService>, checks: BoundedMap<StoredCheck>) {
    this.#index = index;
    this.#services = services;
    this.#checks = checks;
  }

  static of(
    index = 1,
    services: Iterable<StoredService> = [],
    checks: Iterable<StoredCheck> = [],
  ): ServiceTable {
    const table = new ServiceTable(index, new BoundedMap('services'), new BoundedMap('checks'));
    for (const service of services) table.#services.set(service.id, service);
    for (const check of checks) table.#checks.set(check.id, check);
    return table;
  }

  /** Index of the last change. */
  get index(): number {
    return this.#index;
  }

  get services(): readonly StoredService[] {
    return this.#services.values;
  }

  get checks(): readonly StoredCheck[] {
    return this.#checks.values;
  }

  clone(): ServiceTable {
    const services = new BoundedMap('services', this.#services);
    return new ServiceTable(this.#index, services, new BoundedMap('checks', this.#checks));
  }

  get(id: string): StoredService | undefined {
    return this.#services.get(id);
  }

  check(id: string): StoredCheck | undefined {
    return this.#checks.get(id);
  }

  /**
   * Registers a service with its checks. An existing check keeps its status. Other existing checks of the
   * service are kept unless `isReplacing` is set.
   */
  register(service: New<StoredService>, checks: readonly NewCheck[], isReplacing = false): void {
    this.#index++;
    const createIndex = this.#services.get(service.id)?.createIndex ?? this.#index;
    this.#services.set(service.id, { ...service, createIndex, modifyIndex: this.#index });
    for (const check of checks) this.#renew(check);
    if (!isReplacing) return;
    const kept = new Set(checks.map(({ id }) => id));
    for (const { id, serviceId } of this.checks)
      if (serviceId === service.id && !kept.has(id)) this.#checks.delete(id);
  }

  registerCheck(check: NewCheck): void {
    this.#index++;
    this.#renew(check);
  }

  /** @returns false if the service does not exist. */
  deregister(id: string): boolean {
    if (!this.#services.delete(id)) return false;
    this.#index++;
    for (const check of this.checks) if (check.serviceId === id) this.#checks.delete(check.id);
    return true;
  }

  deregisterCheck(id: string): void {
    if (this.#checks.delete(id)) this.#index++;
  }

  /**
   * Updates a check's status and output.
   * @returns false if the check does not exist.
   */
  tell(id: string, status: HealthStatus, output: string): boolean {
    const check = this.#checks.get(id);
    if (check === undefined) return false;
    if (check.status === status && check.output === output) return true;
    this.#index++;
    this.#put({ ...check, status, output });
    return true;
  }

  #renew(check: NewCheck): void {
    const { status = 'critical', output = '' } = this.#checks.get(check.id) ?? {};
    this.#put({ status, output, ...check });
  }

  #put(check: New<StoredCheck>): void {
    const createIndex = this.#checks.get(check.id)?.createIndex ?? this.#index;
    this.#checks.set(check.id, { ...check, createIndex, modifyIndex: this.#index });
  }
}
