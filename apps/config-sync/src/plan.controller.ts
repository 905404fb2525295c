import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers } from '@nestjs/common';
import { ConfigStore } from '@ringwatch/config-store';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { z } from 'zod';
import { applyRequest, planRequest, readVersion } from './change-requests.ts';
import { withVersionText } from './document-answer.ts';
import { applyAnswer, planAnswer } from './rest-schemas.ts';
import { checkWriteRight } from './write-rights.ts';

/** The HTTP handlers that change many documents. Both require the right to write each family they name. */
@Controller('api/v1')
export class PlanController {
  constructor(
    private readonly store: ConfigStore,
    private readonly clients: Clients,
  ) {}

  @Route({
    post: 'plan',
    right: 'configure',
    id: 'plan',
    summary: 'Compares documents with the stored ones',
    body: planRequest,
    response: planAnswer,
  })
  async plan(
    @Body() request: z.output<typeof planRequest>,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<object> {
    this.#admit(headers, [...request.documents.map(({ family }) => family), ...(request.prune ?? [])]);
    const plan = await this.store.plan(request);
    return { ...plan, changes: plan.changes.map(withVersionText) };
  }

  @Route({
    post: 'apply',
    right: 'configure',
    id: 'apply',
    summary: 'Writes the changes of a plan',
    body: applyRequest,
    response: applyAnswer,
  })
  async apply(
    @Body() request: z.output<typeof applyRequest>,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<object> {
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
