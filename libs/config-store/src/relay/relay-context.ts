import type { Clock, Logger } from '@ringwatch/kernel';
import type { ConfigCopy } from '../config-copy.ts';
import type { ConfigDocument } from '../document.ts';
import type { DriftLog } from '../drift.ts';
import type { NamespaceKv } from '../namespace.ts';
import type { SourceOfTruth } from '../source-of-truth.ts';
import type { RelayStats } from './relay-stats.ts';

/** The stores and records that the parts of a relay share. */
export interface RelayContext extends NamespaceKv {
  readonly authority: SourceOfTruth;
  readonly copy: ConfigCopy;
  readonly seen: () => readonly ConfigDocument[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly drift: DriftLog;
  readonly stats: RelayStats;
}
