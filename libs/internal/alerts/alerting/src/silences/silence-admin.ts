/** Validates, creates, expires and lists silences for a caller with a scope of hosts. */
import type { HostScope } from '@ringwatch/access';
import { SILENCES_MAX, tooManySilences, type ControlEntry, type Silence } from '@ringwatch/cluster';
import { Fault, Holdings, Shares, UNKNOWN_CLIENT, type Clock } from '@ringwatch/kernel';
import { RegexBudget } from '@ringwatch/promql/internal';
import { LabelFilter } from './label-filter.ts';

/** The leader's replica of the control group. */
export interface SilenceLog {
  readonly state: { readonly silences: readonly Silence[] };
  proposeHere(entry: ControlEntry): Promise<void>;
}

const DAY_MS = 86_400_000;
const DAYS_MAX = 366;
const LENGTHS_MAX = [
  ['id', 64],
  ['author', 256],
  ['comment', 1_024],
] as const;
/** With 1,000 silences that have not ended, a listing fits in one gRPC message. */
const BYTES_MAX = 3_584;
/** The silences in the reserve must fit in the rest of that message. */
const RESERVE_BYTES_MAX = 1_024;
/** The ended silences in a listing, if they ended within a day. */
const LISTED_ENDED_MAX = 100;

export class SilenceAdmin {
  /** They count towards the shares, so that concurrent requests cannot take the reserve. */
  readonly #proposed = new Set<Silence>();

  constructor(
    private readonly log: SilenceLog,
    private readonly clock: Clock,
    /** The time by which ended silences are removed. A clock that is ahead does not advance it. */
    private readonly guardedClock: Pick<Clock, 'nowMs'> = clock,
  ) {}

  /** Returns the current silences by their end, and then the recently ended ones, latest first. */
  list(scope: HostScope): Silence[] {
    const nowMs = this.clock.nowMs();
    const own = this.#within(scope).toSorted((a, b) => a.endsAtMs - b.endsAtMs);
    const ended = own.filter(({ endsAtMs }) => endsAtMs <= nowMs && endsAtMs > nowMs - DAY_MS);
    return [...own.filter(({ endsAtMs }) => endsAtMs > nowMs), ...ended.slice(-LISTED_ENDED_MAX).reverse()];
  }

  /** Idempotent by id. A start in the past means now. @param by the caller's name, for the audit trail. */
  async create(wanted: Silence, by: string | undefined, client = by ?? UNKNOWN_CLIENT): Promise<Silence> {
    const atMs = this.clock.nowMs();
    const silence = { ...wanted, startsAtMs: Math.max(wanted.startsAtMs, atMs) };
    checkSilence(silence, atMs);
    this.#checkShare(silence, client, atMs);
    const stored = { ...silence, client };
    this.#proposed.add(stored);
    try {
      await this.log.proposeHere({
        kind: 'silence',
        silence: stored,
        atMs: Math.min(atMs, this.guardedClock.nowMs()),
        by,
      });
    } finally {
      this.#proposed.delete(stored);
    }
    return this.log.state.silences.find(({ id }) => id === silence.id) ?? silence;
  }

  /** Idempotent. @throws {Fault} `not_found`, also for a silence beyond the scope. */
  async expire(id: string, scope: HostScope, by: string | undefined): Promise<Silence> {
    this.#find(id, scope);
    await this.log.proposeHere({ kind: 'unsilence', id, atMs: this.clock.nowMs(), by });
    return this.#find(id, scope);
  }

  #checkShare(silence: Silence, client: string, nowMs: number): void {
    const all = [...this.log.state.silences, ...this.#proposed];
    const open = all.filter(({ endsAtMs }) => endsAtMs > nowMs);
    if (open.length < SILENCES_MAX || all.some(({ id }) => id === silence.id)) return;
    // A silence that has just been applied is in both lists.
    const clientsById = new Map(open.map((known) => [known.id, known.client ?? UNKNOWN_CLIENT]));
    const holdings = new Holdings();
    for (const holder of clientsById.values()) holdings.add(holder, 1);
    if (!new Shares(SILENCES_MAX, clientsById.size, () => holdings).admits(client)) throw tooManySilences();
    const bytes = Buffer.byteLength(JSON.stringify(silence));
    if (clientsById.size < SILENCES_MAX || bytes <= RESERVE_BYTES_MAX) return;
    const detail =
      `cannot add a silence of ${bytes} bytes: beyond ${SILENCES_MAX} silences, the limit is ` +
      `${RESERVE_BYTES_MAX} bytes; shorten it, or expire other silences`;
    throw new Fault('failed_precondition', detail, { reason: 'too_many_silences' });
  }

  #find(id: string, scope: HostScope): Silence {
    const silence = this.#within(scope).find((known) => known.id === id);
    if (silence !== undefined) return silence;
    const detail = `cannot expire the silence ${JSON.stringify(id)}: the id is unknown; list the silences`;
    throw new Fault('not_found', detail, { reason: 'silence_unknown' });
  }

  #within({ isAll, patterns }: HostScope): Silence[] {
    return this.log.state.silences.filter(
      ({ hosts }) => isAll || hosts.every((pattern) => patterns.includes(pattern)),
    );
  }
}

/** @throws {Fault} `invalid_argument` */
export function checkSilence(silence: Silence, nowMs: number): void {
  const { startsAtMs, endsAtMs } = silence;
  for (const [field, max] of LENGTHS_MAX) {
    const text = silence[field];
    if (text.trim() === '') throw invalid(`its ${field} is empty`);
    if (text.length > max)
      throw invalid(`its ${field} has ${text.length} characters, and the limit is ${max}`);
  }
  const bytes = Buffer.byteLength(JSON.stringify(silence));
  if (bytes > BYTES_MAX) throw invalid(`it has ${bytes} bytes (limit ${BYTES_MAX}); split it`);
  if (!(endsAtMs > startsAtMs)) throw invalid('its end must be in the future, and after its start');
  if (endsAtMs > nowMs + DAYS_MAX * DAY_MS)
    throw invalid(`it must end within ${DAYS_MAX} days; disable the rule instead`);
  if (new LabelFilter(silence.matchers, new RegexBudget()).matches({}))
    throw invalid('one matcher must require a label; to silence all alerts, use alertname=~".+"');
}

function invalid(problem: string): Fault {
  return new Fault('invalid_argument', `cannot add the silence: ${problem}`, { reason: 'silence_invalid' });
}

/** The name of an authenticated client always comes first, so that it cannot pose as another. */
export function authorOf(given: string, client: string | undefined): string {
  if (client === undefined) return given;
  return given === '' || given === client ? client : `${client} (${given})`;
}
