/** Bugs planted in a partition's state, replica and flushers. */
import type { Edit } from '../../../../../tools/services/planted-bug.mjs';
import type { Expectation, PlantedBug } from './planted-bug.ts';
import {
  CONFLICT_WITH_ITSELF,
  GAP_AFTER_RECOVERY,
  PACKED_TIER_LACKS_REPORT,
  QUERY_MISSES_REPORT,
  REPLICAS_DISAGREE,
  STORE_HAS_DELETED_HOST,
  STORE_HAS_DELETED_SERIES,
  STORE_LACKS_REPORT,
} from './replica-violations.ts';

const FLUSHER = 'libs/internal/storage/replica/src/flush/flusher.ts';
const ENTRY_WRITER = 'libs/internal/storage/replica/src/flush/entry-writer.ts';
const RESYNC = 'libs/internal/storage/replica/src/flush/target-resync.ts';
const FENCE = 'libs/internal/storage/replica/src/flush/write-fence.ts';
const APPLIED_LOG = 'libs/internal/storage/replica/src/log/applied-log.ts';
const REPLICA = 'libs/internal/storage/replica/src/replica.ts';
const TARGETS = 'libs/internal/storage/replica/src/flush/targets.ts';
const CARRY = 'libs/internal/storage/replica/src/flush/carry.ts';
const RESUMPTION = 'libs/internal/storage/replica/src/flush/resumption.ts';
const STATE = 'libs/internal/state/partition/src/partition-state.ts';
const LOG_TAIL = 'libs/internal/storage/replica/src/read/log-tail.ts';
const SCANNER = 'libs/internal/storage/replica/src/read/host-scanner.ts';
const LEADER = 'libs/internal/storage/replica/src/leader.ts';
const PROGRESS = 'libs/internal/storage/replica/src/flush/flush-progress.ts';
const WINDOWS = 'libs/internal/storage/metrics-store/src/redis/redis-windows.ts';

function bug(
  id: string,
  title: string,
  why: string,
  expected: Expectation,
  ...edits: readonly Edit[]
): PlantedBug {
  return { id, title, why, expected, edits };
}

export const REPLICA_BUGS: readonly PlantedBug[] = [
  bug(
    'P1',
    'a change of the store identity goes unnoticed',
    'The data of the previous store is not rewritten.',
    { violation: /gap after recovery: the store was replaced/ },
    {
      file: FLUSHER,
      find: 'this.#needsResync ||= server !== this.#identity?.server || data !== this.#identity.data;',
      replace: '',
    },
  ),
  bug(
    'P2',
    'bytes that must be rewritten are not counted as unflushed',
    'The log fills up without backpressure.',
    { violation: /bytes are unflushed, but the replica reports/ },
    {
      file: TARGETS,
      find: 'this.#writerOf(tier)?.position ?? positionOf(this.markOf(tier))',
      replace: 'this.#flushers.get(tier)?.position ?? Infinity',
    },
  ),
  bug(
    'P3',
    'a deposed leader keeps working',
    'It proposes to a log that rejects its entries.',
    { violation: GAP_AFTER_RECOVERY, seed: 3 },
    {
      file: REPLICA,
      find: 'this.#leadership.leader = undefined; leader.submissions.stop(why);',
      replace: 'leader.submissions.stop(why);',
    },
  ),
  bug(
    'P4',
    'late reports are read only from the store',
    'Queries miss them until they are flushed.',
    { violation: QUERY_MISSES_REPORT, seed: 3 },
    {
      file: LOG_TAIL,
      find: 'if (lateLocations.length > 0)',
      replace: 'if (false)',
    },
  ),
  bug(
    'P5',
    'each replica trims by its own clock',
    'One replica treats as a duplicate a report that another accepts.',
    { violation: REPLICAS_DISAGREE },
    {
      file: APPLIED_LOG,
      find: 'const applied = state.apply(',
      replace: `const { target } = this.options as ReplicaOptions;
      const old = this.retained.ledger.since(clock.nowMs() - 120_000) ?? 0;
      state.firstIndex = Math.max(state.firstIndex, Math.min(old, state.trimMax(target.id)));
      const applied = state.apply(`,
    },
  ),
  bug(
    'P6',
    'an entry refers to a schema by hash after its removal was proposed',
    'The reports can no longer be decoded.',
    { violation: /named a schema that the state did not know/, seed: 11 },
    {
      file: LEADER,
      find: 'return schema !== undefined && schema.lastIndex >= this.#trimmingTo;',
      replace: 'return schema !== undefined;',
    },
  ),
  bug(
    'P7',
    'a trimmed report is accepted again',
    'One host and timestamp then have two contents.',
    { violation: QUERY_MISSES_REPORT },
    {
      file: 'libs/internal/state/partition/src/timeline.ts',
      find: 'this.#forgotten = Math.max(this.#forgotten, this.#numbers[position * STRIDE] as number);',
      replace: '',
    },
  ),
  bug(
    'P8',
    'one failed log read stops the flusher',
    'Nothing reaches the store from then on.',
    { violation: GAP_AFTER_RECOVERY, seed: 2 },
    {
      file: FLUSHER,
      find: 'await this.#persist(() => this.#flushNext());',
      replace: 'await this.#flushNext().catch(() => this.#stop.abort());',
    },
  ),
  bug(
    'P9',
    'a query that races with a trim fails',
    'The client gets an out-of-range error for a valid query.',
    { violation: /a query failed: .*\[out_of_range\]/ },
    {
      file: SCANNER,
      find: "if (error.code === 'out_of_range' && attempt < TAIL_ATTEMPTS) continue;",
      replace: "if (error.code === 'out_of_range') throw error;",
    },
  ),
  bug(
    'X1',
    'a snapshot lacks the newest trimmed timestamp of a host',
    'After a restart a replica decides differently.',
    { violation: /has different outcomes/ },
    {
      file: 'libs/internal/state/partition/src/snapshot.ts',
      find: '...(timeline.forgotten > Number.NEGATIVE_INFINITY && { forgotten: timeline.forgotten }),',
      replace: '',
    },
  ),
  bug(
    'trim',
    'the log is trimmed past the flushed position',
    'A store outage then loses the unflushed reports.',
    { violation: /is trimmed, and .* never had/ },
    {
      file: STATE,
      find: 'return Math.min(this.appliedIndex, needed + 1);',
      replace: 'return Math.min(this.appliedIndex, needed + 1e9);',
    },
    { file: LEADER, find: 'Math.min(old, trimMax.byAge)', replace: 'old' },
    { file: LEADER, find: 'Math.min(surplus, trimMax.bySize)', replace: 'surplus' },
  ),
  bug(
    'half',
    'entries count as flushed when half of their reports are',
    'The other half is never written.',
    { violation: STORE_LACKS_REPORT },
    {
      file: ENTRY_WRITER,
      find: 'return reports;',
      replace: 'return reports.slice(0, Math.ceil(reports.length / 2));',
    },
  ),
  bug(
    'failover',
    'nothing is rewritten after a store failover',
    'The new server lacks the most recent writes.',
    { violation: STORE_LACKS_REPORT },
    {
      file: RESYNC,
      find: 'return Math.min(flushed, (await this.options.readWatermark(this.fence.log)) ?? believed);',
      replace: 'return Math.max(flushed, believed);',
    },
  ),
  bug(
    'identity',
    'a new leader ignores which store the logged watermark belongs to',
    'The store may have been replaced since.',
    { violation: STORE_LACKS_REPORT },
    {
      file: RESYNC,
      find: `if (identity.data !== data) return 0;
        if (identity.server === server) return flushed;`,
      replace: "if (server !== '' || data !== '') return flushed;",
    },
  ),
  bug(
    'hole',
    'permanent data loss of a store is not recorded',
    'Responses lack the data but are marked complete.',
    { violation: STORE_LACKS_REPORT, seed: 7 },
    {
      file: RESYNC,
      find: '...(hasLost && lossOf(state, target.scope)),',
      replace: '',
    },
  ),
  bug(
    'reset',
    'a reset claims a later log position than it covers',
    'A subscriber misses the entries applied meanwhile.',
    { violation: /a subscriber got entry \d+, expected/, seed: 3 },
    {
      file: 'libs/internal/storage/replica/src/read/feed.ts',
      find: 'next = index + 1;',
      replace: 'next = index + 2;',
    },
  ),
  bug(
    'trail',
    'a store acknowledgement is trusted immediately',
    'A store failover may still lose the write.',
    { violation: /a failover lost trimmed entries/ },
    {
      file: PROGRESS,
      find: 'this.#pending[0].atMs <= nowMs - trailMs',
      replace: 'this.#pending[0].atMs <= nowMs',
    },
  ),
  bug(
    'follower',
    'a former leader keeps its stale view of Redis',
    'Its responses report a gap for ever.',
    { violation: GAP_AFTER_RECOVERY, seed: 3 },
    {
      file: TARGETS,
      find: 'return this.isShared && this.#leader === undefined ? undefined : this.#flushers.get(tier);',
      replace: 'return this.#flushers.get(tier);',
    },
  ),
  bug(
    'missed',
    'a deletion that the store lost is not repeated',
    'The history of the deleted host returns.',
    { violation: STORE_HAS_DELETED_HOST, seed: 2 },
    {
      file: RESYNC,
      find: 'await this.deletions.forgetMissed(heard, identity);',
      replace: 'await Promise.resolve();',
    },
  ),
  bug(
    'deletion',
    'a deletion between reports does not reach the store',
    'The history of the deleted host returns.',
    { violation: STORE_HAS_DELETED_HOST },
    {
      file: ENTRY_WRITER,
      find: 'entries.slice(0, until < 0 ? entries.length : until)',
      replace: 'entries',
    },
  ),
  bug(
    'fence',
    'a write does not carry its log position',
    'A delayed write brings a deleted host back.',
    { violation: STORE_HAS_DELETED_HOST },
    {
      file: FENCE,
      find: 'nowMs: nowMs(), logged, to,',
      replace: 'nowMs: nowMs(), to,',
    },
  ),
  bug(
    'other',
    'a write does not check the store identity',
    'A replaced store may lack the earlier writes, such as the deletion of a host.',
    { violation: STORE_HAS_DELETED_HOST },
    {
      file: FENCE,
      find: 'nowMs: nowMs(), logged, to,',
      replace: 'nowMs: nowMs(), logged,',
    },
  ),
  bug(
    'carried',
    'unflushed reports are not logged again before the log is trimmed',
    'The log held their only copy.',
    { violation: STORE_LACKS_REPORT, seed: 2 },
    {
      file: CARRY,
      find: 'if (selections.length > 0) await log(selections, asOf);',
      replace: 'if (selections.length > 1_000) await log(selections, asOf);',
    },
  ),
  bug(
    'carried-twice',
    'a store that lost data resumes at the reports that were logged again',
    'The data that it lost before that position stays missing.',
    { violation: STORE_LACKS_REPORT, seed: 28 },
    {
      file: RESUMPTION,
      find: 'const covered = kept >= believed ? carried : 0;',
      replace: 'const covered = kept >= 0 || believed < 0 ? carried : 0;',
    },
  ),
  bug(
    'carried-deleted',
    'a report that is logged again is applied although its host was deleted',
    'A deleted host comes back.',
    { violation: /again after its deletion/, seed: 4 },
    {
      file: STATE,
      find: 'host === undefined || host.sinceIndex > asOf ||',
      replace: 'host === undefined || asOf < 0 ||',
    },
  ),
  bug(
    'route',
    'reports are flushed by the current routes, not by those of their entry',
    'Reports logged before a route change are written nowhere.',
    { violation: STORE_LACKS_REPORT },
    {
      file: TARGETS,
      find: 'state.routes.tiersAt(hostId, index).includes(tier),',
      replace: 'state.routes.tiersAt(hostId, Math.max(index, Infinity)).includes(tier),',
    },
  ),
  bug(
    'places',
    'history is read only from the current route of a host',
    'Older reports are in another storage cluster.',
    { violation: QUERY_MISSES_REPORT, seed: 2 },
    {
      file: TARGETS,
      find: 'state.routes.historiesOf(hostId, isOver);',
      replace: 'state.routes.historiesOf(hostId, isOver).slice(-1);',
    },
  ),
  bug(
    'rounding-late',
    'rounding happens after the duplicate check',
    'Resending a report as it was read back causes a conflict.',
    { violation: CONFLICT_WITH_ITSELF, seed: 2 },
    { file: LEADER, find: 'roundReports(entry, state);', replace: '' },
    {
      file: STATE,
      find: 'return { index, entry, statuses: this.#applyEntry(index, entry) };',
      replace: `const statuses = this.#applyEntry(index, entry);
      const { routes, schemas } = this;
      if (entry.kind === 'reports') roundReports(bytes, { routes, schemas, hosts: new HostTable() });
      return { index, entry, statuses };`,
    },
    {
      file: STATE,
      find: "import { HostTable } from './host-table.ts';",
      replace: `import { HostTable } from './host-table.ts';
      import { roundReports } from './rounding.ts';`,
    },
  ),
  bug(
    'rounding-today',
    'logged reports are compared using the rounding of the current routes',
    'A retry is a conflict.',
    { violation: CONFLICT_WITH_ITSELF, seed: 23 },
    {
      file: 'libs/internal/state/partition/src/rounding.ts',
      find: 'if (recordFingerprint(block, at, columns.seed) === logged) return true;',
      replace: '',
    },
  ),
  bug(
    'rounding-early',
    'reports do not wait for an in-flight route change',
    'They are rounded by the previous routes.',
    { violation: /is not kept with \w+ digits/, seed: 2 },
    {
      file: LEADER,
      find: 'if (this.#changing !== undefined) await this.#changing;',
      replace: '',
    },
  ),
  bug(
    'packed-comparison',
    'the contents of a window are replaced, not merged',
    'Reports that another writer stored are lost.',
    { violation: PACKED_TIER_LACKS_REPORT },
    {
      file: WINDOWS,
      find: 'there.set(draft.batch, await this.read(draft.batch.hostId, outcome.stored));',
      replace: `const { known } = await this.read(draft.batch.hostId, outcome.stored);
      there.set(draft.batch, { ...(await this.read(draft.batch.hostId, undefined)), known });`,
    },
  ),
  bug(
    'packed-early',
    'a window counts as written before it is',
    'A failed write is not retried.',
    { violation: PACKED_TIER_LACKS_REPORT },
    {
      file: FLUSHER,
      find: 'const index = await this.#writer.write(',
      replace: `if (target.gatherMs) this.#progress.acknowledged(entries.at(-1)?.index ?? 0);
      const index = await this.#writer.write(`,
    },
  ),
  bug(
    'packed-late',
    'late reports are not packed',
    'They are in no window.',
    { violation: PACKED_TIER_LACKS_REPORT },
    {
      file: WINDOWS,
      find: 'if (fresh.length === 0) return undefined;',
      replace: 'if (fresh.every(({ late }) => late)) return undefined;',
    },
  ),
  bug(
    'packed-last',
    'a window lacks its last entry',
    'The next one begins after it.',
    { violation: PACKED_TIER_LACKS_REPORT },
    {
      file: ENTRY_WRITER,
      find: 'const reports = await this.#reportsIn(written, masks);',
      replace: `const packed = target.gatherMs && written.length > 1 ? written.slice(0, -1) : written;
      const reports = await this.#reportsIn(packed, masks);`,
    },
  ),
  bug(
    'packed-lifetime',
    'merging extends the retention of reports',
    'Reports do not expire while others keep arriving.',
    { violation: /the lifetime of \S+ has changed/ },
    {
      file: 'libs/internal/storage/metrics-store/src/packed-reports.ts',
      find: 'listOf(byLifetime, stored.chunk.lifetimeSeconds).push(report);',
      replace: 'listOf(byLifetime, stored.chunk.lifetimeSeconds + 60).push(report);',
    },
  ),
  bug(
    'packed-trim',
    'the log is trimmed before the packed tier has the reports',
    'Only the raw tier has them, and its retention is short.',
    { violation: /is trimmed, and \w+\/packed never had/, seed: 2 },
    { file: TARGETS, find: 'const marks = this.#tiers.map(', replace: 'const marks = this.#clusters.map(' },
    {
      file: 'libs/internal/state/partition/src/storage-targets.ts',
      find: 'const known = state.routes.tiers.flatMap(',
      replace: 'const known = state.routes.clusters.flatMap(',
    },
  ),
  bug(
    'packed-schema',
    'a replacement server is not given the schemas',
    'Its chunks cannot be decoded, so a deletion of series leaves them unchanged.',
    { violation: STORE_HAS_DELETED_SERIES, seed: 3 },
    {
      file: 'libs/internal/storage/metrics-store/src/redis/redis-schemas.ts',
      find: 'if (identity !== this.#identity) this.#written = new Map();',
      replace: '',
    },
  ),
];
