import { Inject, Injectable, type CanActivate } from '@nestjs/common';
import { Fault } from '@ringwatch/kernel';
import { ControlGroup } from './control-group.ts';

/** A broker that leaves its cluster may lack what is new: those who ask go to another one. */
@Injectable()
export class MemberGuard implements CanActivate {
  constructor(@Inject(ControlGroup) private readonly control: ControlGroup) {}

  canActivate(): boolean {
    if (!this.control.leaving.aborted) return true;
    throw new Fault('unavailable', 'this broker leaves the cluster', { reason: 'leaving_cluster' });
  }
}
