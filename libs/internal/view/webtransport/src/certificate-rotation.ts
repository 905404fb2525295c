/**
 * The server's self-signed certificates, which exist only in memory. Browsers trust one by its hash if it is
 * valid for at most 14 days. Clients get the hashes of the current and the next certificate, so a ticket that
 * was issued just before a rotation still works.
 */
import type { Clock } from '@ringwatch/kernel';
import type { PinnedCertificate } from '@ringwatch/tls/authority';

const DAY_MS = 86_400_000;
export const ROTATE_EVERY_MS = DAY_MS;
/** The validity period around the time of creation. It tolerates clients whose clocks are days off. */
const VALID_BEFORE_MS = 4 * DAY_MS;
const VALID_AFTER_MS = 8 * DAY_MS;

export class CertificateRotation {
  private constructor(
    private readonly clock: Clock,
    private active: PinnedCertificate,
    private next: PinnedCertificate,
    /** Wall time, because validity is wall time and the monotonic clock stops while a machine sleeps. */
    private rotatedAtMs: number,
  ) {}

  static async create(clock: Clock): Promise<CertificateRotation> {
    const nowMs = clock.nowMs();
    return new CertificateRotation(clock, await createAt(nowMs), await createAt(nowMs), nowMs);
  }

  get current(): PinnedCertificate {
    return this.active;
  }

  /** SHA-256, in base64. */
  get hashes(): readonly string[] {
    return [this.active.hash, this.next.hash];
  }

  /** Returns whether {@link current} has changed. */
  async rotateIfDue(): Promise<boolean> {
    const nowMs = this.clock.nowMs();
    const ageMs = Math.abs(nowMs - this.rotatedAtMs);
    if (ageMs < ROTATE_EVERY_MS) return false;
    this.rotatedAtMs = nowMs;
    // After a jump of the clock, the prepared certificate may be outside its validity period too.
    const active = ageMs < 2 * ROTATE_EVERY_MS ? this.next : await createAt(nowMs);
    [this.active, this.next] = [active, await createAt(nowMs)];
    return true;
  }
}

async function createAt(nowMs: number): Promise<PinnedCertificate> {
  // The X.509 library is large, so a process loads it only if QUIC is enabled.
  const { createPinnedCertificate } = await import('@ringwatch/tls/authority');
  return createPinnedCertificate(new Date(nowMs - VALID_BEFORE_MS), new Date(nowMs + VALID_AFTER_MS));
}
