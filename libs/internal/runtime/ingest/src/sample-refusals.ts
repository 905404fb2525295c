import type { Fault } from '@ringwatch/kernel';
import type { SampleRequest } from '@ringwatch/samples';

interface Offender {
  /** The position among the samples of its host. */
  readonly position: number;
  readonly faultOf: () => Fault;
}

/** Counts the refused samples of one request, and finds the first offender in request order. */
export class SampleRefusals {
  count: number;
  /** The first offender of each host. Faults are expensive, so only the reported one is created. */
  readonly #offenders = new Map<string, Offender>();

  constructor(private readonly request: SampleRequest) {
    this.count = request.invalid?.count ?? 0;
  }

  add(hostId: string, count: number, faultOf: () => Fault, position = 0): void {
    this.count += count;
    this.request.onRefused?.(hostId, position, count, faultOf);
    if (!this.#offenders.has(hostId)) this.#offenders.set(hostId, { position, faultOf });
  }

  get first(): Fault | undefined {
    const { batch, invalid } = this.request;
    if (this.#offenders.size === 0) return invalid?.first;
    const earliest = batch.earliest((hostId) => this.#offenders.get(hostId)?.position);
    if (invalid !== undefined && (invalid.arrival ?? 0) <= (earliest?.arrival ?? 0)) return invalid.first;
    const [any] = this.#offenders.values();
    return ((earliest && this.#offenders.get(earliest.hostId)) ?? any)?.faultOf();
  }
}
