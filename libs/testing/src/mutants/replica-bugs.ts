/** Bugs planted in a partition: those that its first version had, by their numbers, and others like them. */
import type { Edit, PlantedBug } from './planted-bug.ts';

const FLUSHER = 'libs/replica/src/flush/flusher.ts';
const REPLICA = 'libs/replica/src/replica.ts';
const TARGETS = 'libs/replica/src/flush/targets.ts';
const CARRY = 'libs/replica/src/flush/carry.ts';
const RESUMPTION = 'libs/replica/src/flush/resumption.ts';
const STATE = 'libs/partition/src/partition-state.ts';
const QUERY = 'libs/replica/src/read/recent-query.ts';
const LEADER = 'libs/replica/src/leader.ts';
const PROGRESS = 'libs/replica/src/flush/flush-progress.ts';
const WINDOWS = 'libs/metrics-store/src/redis/redis-windows.ts';

function bug(id: string, title: string, why: string, ...edits: readonly Edit[]): PlantedBug {
  return { id, title, why, edits };
}

export const REPLICA_BUGS: readonly PlantedBug[] = [
  bug(
    'P1',
    'a store that comes back as another one goes unnoticed',
    'What the first one had is not written again.',
    {
      file: FLUSHER,
      find: 'this.#isOther ||= server !== this.#identity?.server || data !== this.#identity.data;',
      replace: '',
    },
  ),
  bug('P2', 'bytes that have to be written again do not count', 'The log fills up and nothing is refused.', {
    file: TARGETS,
    find: 'this.#writerOf(place)?.position ?? positionOf(this.markOf(place))',
    replace: 'this.#flushers.get(place)?.position ?? Infinity',
  }),
  bug('P3', 'a leader that was deposed goes on', 'It proposes to a log that takes nothing from it.', {
    file: REPLICA,
    find: 'this.#leader = undefined; leader.submissions.stop(why);',
    replace: 'leader.submissions.stop(why);',
  }),
  bug(
    'P4',
    'late reports are looked for in the history only',
    'Before they are flushed an answer lacks them.',
    {
      file: QUERY,
      find: 'const waiting = lateOnes.map((report) => ({ ...report, late: true }));',
      replace: 'const waiting: Report[] = [];',
    },
  ),
  bug('P5', 'each replica forgets by its own clock', 'One takes for a duplicate what another one accepts.', {
    file: REPLICA,
    find: 'const applied = state.apply(index, data);',
    replace: `const old = this.#retained.ledger.since(this.#options.clock.nowMs() - 120_000) ?? 0;
      state.firstIndex = Math.max(state.firstIndex, Math.min(old, state.trimMax(this.#options.target.id)));
      const applied = state.apply(index, data);`,
  }),
  bug('P6', 'a schema is named by its hash after its drop was proposed', 'Reports cannot be read any more.', {
    file: LEADER,
    find: 'return schema !== undefined && schema.lastIndex >= this.#trimmingTo;',
    replace: 'return schema !== undefined;',
  }),
  bug('P7', 'what a trim forgot is accepted anew', 'A key then has two contents.', {
    file: 'libs/partition/src/timeline.ts',
    find: 'this.#forgotten = Math.max(this.#forgotten, this.#numbers[position * STRIDE] as number);',
    replace: '',
  }),
  bug('P8', 'a log that cannot be read once ends the flusher', 'Nothing reaches the store from then on.', {
    file: FLUSHER,
    find: 'await this.#persist(() => this.#flushNext());',
    replace: 'await this.#flushNext().catch(() => this.#stop.abort());',
  }),
  bug('P9', 'a query that meets a trim fails', 'The client is told that it asked for something impossible.', {
    file: QUERY,
    find: "if (error.code === 'out_of_range' && attempt < TRIES) continue;",
    replace: "if (error.code === 'out_of_range') throw error;",
  }),
  bug(
    'X1',
    'a snapshot lacks what was forgotten of a host',
    'After a restart a replica decides differently.',
    {
      file: 'libs/partition/src/snapshot.ts',
      find: '...(timeline.forgotten > Number.NEGATIVE_INFINITY && { forgotten: timeline.forgotten }),',
      replace: '',
    },
  ),
  bug(
    'trim',
    'the log is trimmed past what the store has',
    'An outage of the store then costs what it lacks.',
    {
      file: STATE,
      find: 'return Math.min(this.appliedIndex, needed + 1);',
      replace: 'return Math.min(this.appliedIndex, needed + 1e9);',
    },
    { file: LEADER, find: 'Math.min(old, trimMax.byAge)', replace: 'old' },
    { file: LEADER, find: 'Math.min(surplus, trimMax.bySize)', replace: 'surplus' },
  ),
  bug('half', 'entries count as flushed when half of their reports are', 'The others are written never.', {
    file: FLUSHER,
    find: 'return reports;',
    replace: 'return reports.slice(0, Math.ceil(reports.length / 2));',
  }),
  bug('failover', 'nothing is written again when another server took over', 'It lacks what came last.', {
    file: FLUSHER,
    find: 'return Math.min(flushed, (await this.options.readWatermark(this.#log)) ?? believed);',
    replace: 'return Math.max(flushed, believed);',
  }),
  bug(
    'identity',
    'a new leader ignores whose watermark is in the log',
    'The store may be another one by now.',
    {
      file: FLUSHER,
      find: `if (identity.data !== data) return 0;
        if (identity.server === server) return flushed;`,
      replace: "if (server !== '' || data !== '') return flushed;",
    },
  ),
  bug('hole', 'a store does not remember what it lost for good', 'Answers lack it and are called complete.', {
    file: FLUSHER,
    find: '...(hasLost && lossOf(state)),',
    replace: '',
  }),
  bug('reset', 'a reset is taken for newer than it is', 'A subscriber misses what was applied meanwhile.', {
    file: 'libs/replica/src/read/feed.ts',
    find: 'next = index + 1;',
    replace: 'next = index + 2;',
  }),
  bug(
    'trail',
    'what a store acknowledged is believed at once',
    'A failover of the store may still lose it.',
    {
      file: PROGRESS,
      find: 'export const TRAIL_MS = 60_000;',
      replace: 'export const TRAIL_MS = 0;',
    },
  ),
  bug(
    'follower',
    'one that led before believes what it knew of Redis',
    'Its answers lack something for ever.',
    {
      file: TARGETS,
      find: 'return this.isShared && this.#leader === undefined ? undefined : this.#flushers.get(place);',
      replace: 'return this.#flushers.get(place);',
    },
  ),
  bug('missed', 'a store that lost a deletion is not told again', 'The history comes back.', {
    file: FLUSHER,
    find: 'if (heard < progress.flushed) await this.#forgetMissed(heard, identity);',
    replace: 'await Promise.resolve();',
  }),
  bug('deletion', 'a deletion between reports does not reach the store', 'The history comes back.', {
    file: FLUSHER,
    find: 'entries.slice(0, until < 0 ? entries.length : until)',
    replace: 'entries',
  }),
  bug('fence', 'a write does not say where the log has it', 'What arrives late brings a deleted host back.', {
    file: FLUSHER,
    find: 'const options = { retentionMs: target.retentionMs, nowMs: nowMs(), logged, to, isUrgent };',
    replace: 'const options = { retentionMs: target.retentionMs, nowMs: nowMs(), to, isUrgent };',
  }),
  bug('other', 'a write goes to whatever store is there', 'It may lack what came before.', {
    file: FLUSHER,
    find: 'const options = { retentionMs: target.retentionMs, nowMs: nowMs(), logged, to, isUrgent };',
    replace: 'const options = { retentionMs: target.retentionMs, nowMs: nowMs(), logged, isUrgent };',
  }),
  bug('carried', 'reports are not logged again before the log forgets them', 'They were in one place only.', {
    file: CARRY,
    find: 'if (selections.length > 0) await log(selections, state.appliedIndex);',
    replace: 'if (selections.length > 1_000) await log(selections, state.appliedIndex);',
  }),
  bug(
    'carried-twice',
    'a store that lost what it had takes up where it was logged again',
    'What it lost before that is missing.',
    {
      file: RESUMPTION,
      find: 'const covered = kept >= believed ? carried : 0;',
      replace: 'const covered = kept >= 0 || believed < 0 ? carried : 0;',
    },
  ),
  bug(
    'carried-deleted',
    'what is logged again counts, although its host was deleted',
    'A deleted host comes back.',
    {
      file: STATE,
      find: 'host === undefined || host.sinceIndex > asOf ||',
      replace: 'host === undefined || asOf < 0 ||',
    },
  ),
  bug('route', 'reports go by the routes of today', 'What was logged before is written nowhere.', {
    file: TARGETS,
    find: 'state.routes.placesAt(hostId, index).includes(place),',
    replace: 'state.routes.placesAt(hostId, Math.max(index, Infinity)).includes(place),',
  }),
  bug('places', 'history is looked for only where a host is routed now', 'It was elsewhere before.', {
    file: TARGETS,
    find: 'state.routes.historiesOf(hostId, isOver);',
    replace: 'state.routes.historiesOf(hostId, isOver).slice(-1);',
  }),
  bug(
    'rounding-late',
    'rounding comes after the comparison',
    'What is sent again as it was read is a conflict.',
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
  bug('rounding-today', 'what the log has is rounded by the routes of today', 'A retry is a conflict.', {
    file: 'libs/partition/src/rounding.ts',
    find: 'if (recordFingerprint(block, at, columns.seed) === logged) return true;',
    replace: '',
  }),
  bug('rounding-early', 'reports do not wait for routes on their way', 'They are rounded by those before.', {
    file: LEADER,
    find: 'if (this.#changing !== undefined) await this.#changing;',
    replace: '',
  }),
  bug('packed-comparison', 'what is in a window is replaced, not merged', 'It was not written here.', {
    file: WINDOWS,
    find: 'there.set(draft.batch, await this.read(draft.batch.hostId, outcome.stored));',
    replace: `const { known } = await this.read(draft.batch.hostId, outcome.stored);
      there.set(draft.batch, { ...(await this.read(draft.batch.hostId, undefined)), known });`,
  }),
  bug('packed-early', 'a window counts as written before it is', 'A write that fails is not tried again.', {
    file: FLUSHER,
    find: 'const logged = this.#positionOf(index);',
    replace:
      'const logged = this.#positionOf(index); if (target.gatherMs) this.#progress.acknowledged(index);',
  }),
  bug('packed-late', 'late reports are not packed', 'They are in no window.', {
    file: WINDOWS,
    find: 'if (fresh.length === 0) return undefined;',
    replace: 'if (fresh.every(({ late }) => late)) return undefined;',
  }),
  bug('packed-last', 'a window lacks its last entry', 'The next one begins after it.', {
    file: FLUSHER,
    find: 'const reports = await this.#reportsIn(written);',
    replace: `const packed = target.gatherMs && written.length > 1 ? written.slice(0, -1) : written;
      const reports = await this.#reportsIn(packed);`,
  }),
  bug('packed-lifetime', 'merging prolongs a lifetime', 'Reports live for as long as others come.', {
    file: 'libs/metrics-store/src/packed-reports.ts',
    find: 'listOf(byLifetime, stored.chunk.lifetimeSeconds).push(report);',
    replace: 'listOf(byLifetime, stored.chunk.lifetimeSeconds + 60).push(report);',
  }),
  bug(
    'packed-trim',
    'the log forgets what packed history does not have yet',
    'Raw reports have it, but not for long.',
    { file: TARGETS, find: 'const marks = this.#places.map(', replace: 'const marks = this.#clusters.map(' },
    {
      file: STATE,
      find: 'const known = this.routes.places.flatMap(',
      replace: 'const known = this.routes.clusters.flatMap(',
    },
  ),
  bug('packed-schema', 'another server is not given the schemas', 'Its chunks cannot be read.', {
    file: 'libs/metrics-store/src/redis/redis-schemas.ts',
    find: 'if (identity !== this.#identity) this.#written = new Map();',
    replace: '',
  }),
];
