/** Distinguishes a broker that cannot reach its cluster from a cluster that applies backpressure. */

export type RefusalKind =
  /** The broker reaches no leader of the partition. Another broker may. */
  | 'cut-off'
  /** The leader did not respond in time. The link to it is broken, or it is overloaded. */
  | 'slow-leader'
  /** A full queue, a rate limit or a quota. Every broker would respond alike. */
  | 'backpressure'
  | 'other';

const KINDS: ReadonlyMap<string, RefusalKind> = new Map([
  ['no_connection', 'cut-off'],
  ['no_leader', 'cut-off'],
  ['not_leader', 'cut-off'],
  ['partition_unavailable', 'cut-off'],
  ['peer_unknown', 'cut-off'],
  ['proposal_unknown', 'cut-off'],
  ['raft_stuck', 'cut-off'],
  ['peer_silent', 'slow-leader'],
  ['client_queue_full', 'backpressure'],
  ['log_full', 'backpressure'],
  ['log_queue_full', 'backpressure'],
  ['peer_busy', 'backpressure'],
  ['raft_busy', 'backpressure'],
  ['too_many_reports_per_second', 'backpressure'],
  ['writes_queued', 'backpressure'],
]);

export function classifyRefusal({
  code,
  reason,
}: {
  readonly code: string;
  readonly reason: string;
}): RefusalKind {
  return KINDS.get(reason) ?? (code === 'resource_exhausted' ? 'backpressure' : 'other');
}
