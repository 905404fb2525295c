import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers } from '@nestjs/common';
import { PATTERNS_MAX } from '@ringwatch/access';
import { SilenceBackup } from '@ringwatch/alerting-node';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const silence = z.strictObject({
  id: z.string(),
  matchers: z.string(),
  hosts: z.array(z.string().min(1)).max(PATTERNS_MAX).readonly(),
  startsAtMs: z.int().min(0),
  endsAtMs: z.int().min(0),
  author: z.string(),
  comment: z.string(),
});
const silencesResponse = z.strictObject({ silences: z.array(silence) });
const restoredResponse = z.strictObject({ hasEnded: z.boolean() });

/** Backs up and restores silences. */
@Controller('api/v1/backup/silences')
export class SilencesController {
  constructor(
    private readonly silences: SilenceBackup,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'operate',
    id: 'backUpSilences',
    summary: 'Lists the silences that have not ended; also needs the right to read all hosts',
    response: silencesResponse,
  })
  async list(@Headers() headers: IncomingHttpHeaders): Promise<z.output<typeof silencesResponse>> {
    this.clients.check(headers, 'read:*');
    return { silences: await this.silences.list() };
  }

  @Route({
    post: '',
    right: 'operate',
    id: 'restoreSilence',
    summary: 'Adds a silence of a backup, unless it has ended; idempotent by id',
    body: silence,
    response: restoredResponse,
  })
  async restore(
    @Headers() headers: IncomingHttpHeaders,
    @Body() body: z.output<typeof silence>,
  ): Promise<z.output<typeof restoredResponse>> {
    return { hasEnded: !(await this.silences.restore(body, this.clients.nameOf(headers))) };
  }
}
