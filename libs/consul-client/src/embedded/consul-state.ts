/**
 * The state of the embedded Consul, without I/O. The owner changes a copy, persists it and then publishes it.
 */
import { KvTable } from './kv-table.ts';
import { ServiceTable } from './service-table.ts';
import { SessionTable } from './session-table.ts';

/** An item that expires unless it is renewed. */
export interface Expiring {
  readonly kind: 'session' | 'lock-delay' | 'check' | 'critical-service';
  /** The session ID, check ID, service ID or key, depending on `kind`. */
  readonly id: string;
  readonly afterMs: number;
}

export class ConsulState {
  constructor(
    readonly kv = new KvTable(),
    readonly sessions = SessionTable.of(),
    readonly services = ServiceTable.of(),
  ) {}

  /** Increases with every change. */
  get revision(): number {
    return this.kv.index + this.sessions.index + this.services.index;
  }

  clone(): ConsulState {
    const sessions = this.sessions.clone();
    return new ConsulState(this.kv.clone(sessions), sessions, this.services.clone());
  }

  /**
   * Ends a session and releases its keys.
   * @returns false if the session does not exist.
   */
  endSession(id: string): boolean {
    const session = this.sessions.get(id);
    if (session === undefined) return false;
    this.sessions.end(session, this.kv.releaseAll(session));
    return true;
  }

  get expiring(): readonly Expiring[] {
    const expiring: Expiring[] = [];
    for (const { id, ttlMs: afterMs } of this.sessions.all)
      if (afterMs !== undefined) expiring.push({ kind: 'session', id, afterMs });
    for (const [id, afterMs] of this.sessions.delays) expiring.push({ kind: 'lock-delay', id, afterMs });
    for (const { id, status, ttlMs, deregisterAfterMs } of this.services.checks) {
      if (status !== 'critical' && ttlMs !== undefined) expiring.push({ kind: 'check', id, afterMs: ttlMs });
      if (status === 'critical' && deregisterAfterMs !== undefined)
        expiring.push({ kind: 'critical-service', id, afterMs: deregisterAfterMs });
    }
    return expiring;
  }

  expire({ kind, id }: Expiring): void {
    switch (kind) {
      case 'session':
        this.endSession(id);
        return;
      case 'lock-delay':
        this.sessions.endDelay(id);
        return;
      case 'check':
        this.services.tell(id, 'critical', 'TTL expired');
        return;
      case 'critical-service':
        this.services.deregister(this.services.check(id)?.serviceId ?? '');
        return;
    }
  }
}
