import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, HttpCode, Post } from '@nestjs/common';
import { ConfigStore } from '@ringwatch/config-store';
import { Clients } from '@ringwatch/service';
import { applyRequest, planRequest, readRequest, readVersion } from './change-requests.ts';
import { withVersionText } from './document-answer.ts';
import { checkWriteRight } from './write-rights.ts';

/** The HTTP handlers that change many documents. Both require the right to write each family they name. */
@Controller('api/v1')
export class PlanController {
  constructor(
    private readonly store: ConfigStore,
    private readonly clients: Clients,
  ) {}

  @Post('plan')
  @HttpCode(200)
  async plan(@Body() body: unknown, @Headers() headers: IncomingHttpHeaders): Promise<object> {
    const request = readRequest(planRequest, body);
    this.#admit(headers, [...request.documents.map(({ family }) => family), ...(request.prune ?? [])]);
    const plan = await this.store.plan(request);
    return { ...plan, changes: plan.changes.map(withVersionText) };
  }

  @Post('apply')
  @HttpCode(200)
  async apply(@Body() body: unknown, @Headers() headers: IncomingHttpHeaders): Promise<object> {
    const request = readRequest(applyRequest, body);
    const changes = request.changes.map((change) => ({ ...change, version: readVersion(change.version) }));
    this.#admit(
      headers,
      changes.map(({ family }) => family),
    );
    const result = await this.store.apply({ ...request, changes, by: this.clients.nameOf(headers) });
    return { ...result, applied: result.applied.map(withVersionText) };
  }

  #admit(headers: IncomingHttpHeaders, families: readonly string[]): void {
    for (const family of new Set(families)) checkWriteRight(this.clients, headers, family);
  }
}
