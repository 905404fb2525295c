import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers } from '@nestjs/common';
import { ControlGroup } from '@ringwatch/cluster-node';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const scheduleBody = z.strictObject({
  destination: z.string().min(1).max(200),
  everyMs: z.int().min(0).meta({ description: 'The expected interval. 0 removes the schedule' }),
  isComplete: z.boolean().meta({ description: 'True after a complete backup' }),
});

/** Records scheduled backups for the alert `RingwatchBackupOverdue`. */
@Controller('api/v1/backup/schedules')
export class SchedulesController {
  constructor(
    private readonly control: ControlGroup,
    private readonly clients: Clients,
  ) {}

  @Route({
    post: '',
    right: 'operate',
    id: 'recordBackup',
    summary: 'Records the start or the end of a scheduled backup, or removes its schedule',
    body: scheduleBody,
  })
  record(
    @Headers() headers: IncomingHttpHeaders,
    @Body() body: z.output<typeof scheduleBody>,
  ): Promise<void> {
    // Routine backups would displace the other changes from the audit trail.
    const by = body.everyMs === 0 ? this.clients.nameOf(headers) : undefined;
    return this.control.propose({ kind: 'backup', ...body, atMs: this.control.timeMs(), by });
  }
}
