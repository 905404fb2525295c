/** Admits the new hosts and schemas of a request with reports, as series-quota.ts admits imported series. */
import { Fault, Holdings, Shares } from '@ringwatch/kernel';
import { keyBytesOf, type Schema } from '@ringwatch/metrics';
import { ReportStatus, SCHEMAS_BYTES_MAX, SCHEMAS_MAX, statusFault } from '@ringwatch/partition';
import type { HostAdmission, HostState } from './host-owners.ts';
import type { SchemaOwners, SchemaState } from './schema-owners.ts';
import { estimateSchemaBytes, explainBudget, type SeriesBudget } from './series-budget.ts';

export type ReportState = SchemaState & HostState;

const TABLE_FULL = "the partition's schema table is full; retry in 60 s or reduce series churn";

export class ReportQuota {
  readonly #proposed: { readonly owners: SchemaOwners; readonly hash: string }[] = [];
  #budgetShares: Shares | undefined;

  constructor(
    private readonly budget: SeriesBudget,
    private readonly sender: string,
  ) {}

  /** Whether the budget admits new series of the sender. */
  get isInBudget(): boolean {
    this.#budgetShares ??= this.budget.openShares();
    return this.#budgetShares.admits(this.sender);
  }

  /** Counts the memory that a report adds, and its schema until {@link settle}. Returns a refusal. */
  reserve(state: ReportState, hostId: string, schema: Schema): Fault | undefined {
    const { budget, sender } = this;
    const columns = schema.keys.length;
    const hosts = budget.hostOwnersOf(state);
    const growth = hosts.claim(hostId, columns);
    if (growth === 0) return this.#reserveSchema(state, schema);
    const admission: HostAdmission = { hostId, sender, kind: 'machine', columns };
    if (!hosts.fitsQuota(admission)) return statusFault(ReportStatus.hostQuota);
    const fault = this.isInBudget ? this.#reserveSchema(state, schema) : this.createBudgetFault();
    if (fault !== undefined) return fault;
    hosts.admit(admission, growth);
    this.#budgetShares?.charge(sender, growth);
    return undefined;
  }

  /** @param isLogged whether any report of the request reached a log. */
  settle(isLogged: boolean): void {
    for (const { owners, hash } of this.#proposed.splice(0)) owners.settle(hash, isLogged);
    this.#budgetShares = undefined;
  }

  createBudgetFault(): Fault {
    const why = explainBudget(this.budget, this.sender);
    return schemasFullFault(`cannot store a report with new series: ${why}`);
  }

  #reserveSchema(state: SchemaState, schema: Schema): Fault | undefined {
    const { budget, sender } = this;
    const { hash } = schema;
    if (state.schemas.get(hash) !== undefined) return undefined;
    const owners = budget.schemaOwnersOf(state);
    if (owners.has(hash)) return undefined;
    const fitsTable =
      this.#fits(SCHEMAS_MAX, state.schemas.size + owners.pendingCount, owners.counts) &&
      this.#fits(SCHEMAS_BYTES_MAX, state.schemas.bytes + owners.pendingBytes, owners.bytes);
    if (!fitsTable) return schemasFullFault();
    if (!this.isInBudget) return this.createBudgetFault();
    const bytes = keyBytesOf(schema);
    owners.propose(hash, bytes, sender);
    this.#budgetShares?.charge(sender, estimateSchemaBytes(bytes));
    this.#proposed.push({ owners, hash });
    return undefined;
  }

  #fits(limit: number, used: number, holdings: ReadonlyMap<string, number>): boolean {
    return new Shares(limit, used, () => new Holdings(holdings).fillTo(used)).admits(this.sender);
  }
}

/**
 * Capacity is freed as old reports leave the retained log. Agents keep their reports for this reason code.
 */
export function schemasFullFault(message = TABLE_FULL): Fault {
  return new Fault('resource_exhausted', message, { reason: 'schemas_full', retryAfterMs: 60_000 });
}
