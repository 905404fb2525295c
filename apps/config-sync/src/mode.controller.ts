import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Get, Headers, Put } from '@nestjs/common';
import { ConfigStore, type ModeRecord } from '@ringwatch/config-store';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import { modeRequest } from './rest-schemas.ts';

/** Reads and switches the read mode. */
@Controller('api/v1/mode')
export class ModeController {
  constructor(
    private readonly store: ConfigStore,
    private readonly clients: Clients,
  ) {}

  @Get()
  get(): Promise<ModeRecord> {
    return this.store.mode.get();
  }

  @Put()
  put(@Body() body: unknown, @Headers() headers: IncomingHttpHeaders): Promise<ModeRecord> {
    const { data } = modeRequest.safeParse(body);
    if (data === undefined) {
      const detail = 'the body must be {"mode": "dual" or "redis-first"}, with an optional boolean "force"';
      throw new Fault('invalid_argument', detail, { reason: 'mode_invalid' });
    }
    return this.store.mode.set(data.mode, { force: data.force, by: this.clients.nameOf(headers) });
  }
}
