import { Inject, Injectable, type CanActivate } from '@nestjs/common';
import { ControlGroup } from '@ringwatch/cluster-node';
import { Fault } from '@ringwatch/kernel';

/** Rejects queries while this broker leaves its cluster. Its data may be stale, so clients fail over. */
@Injectable()
export class MemberGuard implements CanActivate {
  constructor(@Inject(ControlGroup) private readonly control: ControlGroup) {}

  canActivate(): boolean {
    if (!this.control.leaving.aborted) return true;
    throw new Fault('unavailable', 'this broker is leaving the cluster', { reason: 'leaving_cluster' });
  }
}
