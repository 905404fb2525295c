import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers } from '@nestjs/common';
import { ConfigStore, type ModeRecord } from '@ringwatch/config-store';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { z } from 'zod';
import { modeAnswer, modeRequest } from './rest-schemas.ts';

/** Reads and switches the read mode. */
@Controller('api/v1/mode')
export class ModeController {
  constructor(
    private readonly store: ConfigStore,
    private readonly clients: Clients,
  ) {}

  @Route({ get: '', right: 'configure', id: 'getMode', summary: 'The read mode', response: modeAnswer })
  get(): Promise<ModeRecord> {
    return this.store.mode.get();
  }

  @Route({
    put: '',
    right: 'configure:*',
    id: 'putMode',
    summary: 'Switches the read mode',
    body: modeRequest,
    response: modeAnswer,
    validate: validateMode,
  })
  put(
    @Body() { mode, force }: z.output<typeof modeRequest>,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<ModeRecord> {
    return this.store.mode.set(mode, { force, by: this.clients.nameOf(headers) });
  }
}

function validateMode(schema: z.ZodType, body: unknown): unknown {
  const { data } = schema.safeParse(body);
  if (data !== undefined) return data;
  const detail = 'the body must be {"mode": "dual" or "redis-first"}, with an optional boolean "force"';
  throw new Fault('invalid_argument', detail, { reason: 'mode_invalid' });
}
