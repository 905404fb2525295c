import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers } from '@nestjs/common';
import { builtInRule } from '@ringwatch/alerting/internal';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import { z } from 'zod';
import { ClientSignal } from '../client-signal.ts';
import { Route } from '../route.ts';
import { ConfigSyncApi } from './config-sync-api.ts';
import { documentKey, documentValue } from './document-bodies.ts';

const ruleBody = z.strictObject({
  key: documentKey,
  value: documentValue.describe('A document of the family alert-rules'),
});
const ruleResponse = z.object({ key: z.string(), version: z.string() });

@Controller('api/v1/alert-rules')
export class AlertRulesController {
  constructor(
    private readonly api: ConfigSyncApi,
    private readonly clients: Clients,
  ) {}

  @Route({
    post: '',
    right: 'configure:alert-rules',
    id: 'createAlertRule',
    summary: 'Creates a rule; an existing key returns 409',
    body: ruleBody,
    response: ruleResponse,
    status: 201,
  })
  create(
    @Body() { key, value }: z.output<typeof ruleBody>,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof ruleResponse>> {
    // A document with this key would replace the built-in rule.
    if (builtInRule(key) !== undefined) {
      const detail = `cannot create the rule "${key}": a built-in rule has this key; choose another key`;
      throw new Fault('already_exists', detail, { reason: 'document_exists' });
    }
    // For a session, config-sync records the gateway's token as the author.
    const author = this.clients.nameOf(headers) ?? 'an anonymous viewer';
    const query = new URLSearchParams({ reason: `created through a gateway by ${author}` });
    return this.api.create(`config/alert-rules/${key}?${query.toString()}`, value, ruleResponse, {
      headers,
      signal,
    });
  }
}
