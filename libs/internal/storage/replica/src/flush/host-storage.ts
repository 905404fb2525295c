import type { StoreIdentity } from '@ringwatch/partition';
import type { LogPosition } from '../ports.ts';

/** The storage clusters that hold a host's reports. */
export interface HostStorage {
  /** The cluster that receives new reports, and its identity if known. */
  readonly cluster: string;
  readonly identity: StoreIdentity | undefined;
  /** Previous clusters that may still hold reports. */
  readonly before: readonly string[];
  /**
   * All these clusters have the log up to `index`, none has more than `appliedIndex`, and the previous ones
   * will receive nothing further. Undefined until they have caught up with the last route change, and
   * have applied the host's series deletions.
   */
  readonly settled: (LogPosition & { readonly appliedIndex: number }) | undefined;
  /** The significant digits to which new values are rounded. Undefined if they are not rounded. */
  readonly digits: number | undefined;
}
