/** Reads and restores the silences of a backup, through any broker. */
import { checkSilence } from '@ringwatch/alerting';
import type { ControlGroup } from '@ringwatch/cluster-node';
import type { Silence } from '@ringwatch/cluster';
import type { SilencesReply } from '@ringwatch/contracts';
import type { Clock } from '@ringwatch/kernel';
import type { LeaderClient } from './leader-client.ts';

const LIST_TIMEOUT_MS = 5_000;
/** The client whose share the restored silences use. */
const CLIENT = 'restore';

export class SilenceBackup {
  constructor(
    private readonly control: Pick<ControlGroup, 'state' | 'propose'>,
    private readonly leader: Pick<LeaderClient, 'forward'>,
    private readonly clock: Clock,
    /** A clock that is ahead does not advance it. */
    private readonly guardedClock: Pick<Clock, 'nowMs'>,
  ) {}

  /** Returns the silences that have not ended. @throws {Fault} if the leader does not respond. */
  async list(): Promise<Silence[]> {
    const request = { hosts: ['*'], isLocal: false };
    const limits = { timeoutMs: LIST_TIMEOUT_MS, signal: new AbortController().signal };
    const forwarded = await this.leader.forward<SilencesReply>('ListSilences', request, limits);
    // The leader's copy is newer, but it omits the silences that have long ended by its wall clock.
    const copies: readonly Silence[] = [...this.control.state.silences, ...(forwarded?.silences ?? [])];
    const byId = new Map(copies.map((silence) => [silence.id, silence]));
    const open = [...byId.values()].filter(({ endsAtMs }) => endsAtMs > this.guardedClock.nowMs());
    return open.map(({ client: _client, ...silence }) => silence);
  }

  /** Keeps the id, the author and the start. An existing silence stays. @returns false if it has ended. */
  async restore(silence: Silence, by: string | undefined): Promise<boolean> {
    const { silences } = this.control.state;
    const atMs = this.clock.nowMs();
    const known = silences.find(({ id }) => id === silence.id);
    if (known !== undefined) return known.endsAtMs > atMs;
    if (silence.endsAtMs <= atMs) return false;
    checkSilence(silence, atMs);
    const stored = { ...silence, client: CLIENT };
    const guardedMs = Math.min(atMs, this.guardedClock.nowMs());
    await this.control.propose({ kind: 'silence', silence: stored, atMs: guardedMs, by });
    return true;
  }
}
