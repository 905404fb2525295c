import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Header, Headers, Param, Query } from '@nestjs/common';
import {
  builtInRule,
  documentToStore,
  editableDocument,
  listManagedRules,
  originOf,
  type RuleDocument,
} from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import type { z } from 'zod';
import { ClientSignal } from '../client-signal.ts';
import { Route } from '../route.ts';
import * as schemas from './alert-rule-schemas.ts';
import { ConfigSyncApi, type Caller, type DocumentWrite } from './config-sync-api.ts';
import { FAMILY, ignoreNotFound, storedRule, storedRules } from './rule-documents.ts';

type KeyPath = z.output<typeof schemas.keyPath>;
type WriteResponse = z.output<typeof schemas.writeResponse>;

const RIGHT = 'configure:alert-rules';

/** The built-in and the stored rules. Every write states the version that it replaces. */
@Controller('api/v1/alert-rules')
export class AlertRulesController {
  constructor(
    private readonly api: ConfigSyncApi,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: RIGHT,
    id: 'listAlertRules',
    summary: 'Lists the built-in and the stored rules, including disabled rules',
    query: schemas.listQuery,
    response: schemas.listResponse,
  })
  @Header('cache-control', 'no-store')
  async list(
    @Query() query: z.output<typeof schemas.listQuery>,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof schemas.listResponse>> {
    const { documents } = await this.api.get(FAMILY, storedRules, { headers, signal });
    // Listing a rule parses it, and the page polls for the few disabled rules.
    const candidates =
      query.state === 'disabled' ? documents.filter(({ value }) => value.disabled) : documents;
    const rules = listManagedRules(candidates)
      .filter(({ state }) => query.state === undefined || state === query.state)
      .map(({ key, name, group, file, expression, isRecording = false, state, origin }) => {
        return { key, name, group, file, expression, isRecording, state, origin };
      });
    return { rules };
  }

  @Route({
    get: ':key',
    right: RIGHT,
    id: 'getAlertRule',
    summary: 'Returns the document of a stored or built-in rule',
    params: schemas.keyPath,
    response: schemas.ruleResponse,
  })
  @Header('cache-control', 'no-store')
  async get(
    @Param() { key }: KeyPath,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof schemas.ruleResponse>> {
    const stored = await this.#find(key, { headers, signal });
    const value = editableDocument(key, stored?.value);
    if (value === undefined) throw new Fault('not_found', `no rule has the key "${key}"; it may be deleted`);
    return {
      key,
      version: stored?.version ?? null,
      value: { ...value },
      origin: originOf(key, stored?.value),
    };
  }

  @Route({
    post: '',
    right: RIGHT,
    id: 'createAlertRule',
    summary: 'Creates a rule; an existing key returns 409',
    body: schemas.createBody,
    response: schemas.writeResponse,
    status: 201,
  })
  create(
    @Body() { key, value }: z.output<typeof schemas.createBody>,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<WriteResponse> {
    // A document with this key would replace the built-in rule.
    if (builtInRule(key) !== undefined) {
      const detail = `cannot create the rule "${key}": a built-in rule has this key; choose another key`;
      throw new Fault('already_exists', detail, { reason: 'document_exists' });
    }
    const detail = 'cannot create the document: its key already exists; choose another key';
    const conflict = new Fault('already_exists', detail, { reason: 'document_exists' });
    return this.#write(key, 'created', { value, ifVersion: null, conflict }, { headers, signal });
  }

  @Route({
    put: ':key',
    right: RIGHT,
    id: 'saveAlertRule',
    summary: 'Replaces the given version of a rule, which may be built-in; a conflict returns 409',
    params: schemas.keyPath,
    body: schemas.saveBody,
    response: schemas.saveResponse,
  })
  async save(
    @Param() { key }: KeyPath,
    @Body() body: z.output<typeof schemas.saveBody>,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof schemas.saveResponse>> {
    const caller = { headers, signal };
    const value = documentToStore(key, body.value as unknown as RuleDocument);
    const write = { value, ifVersion: body.version, conflict: conflictOf(key) };
    if (value !== undefined) return this.#write(key, 'saved', write, caller);
    if (body.version !== null) await this.#write(key, 'reset', write, caller);
    else if ((await this.#find(key, caller)) !== undefined) throw write.conflict;
    return { key, version: null };
  }

  @Route({
    delete: ':key',
    right: RIGHT,
    id: 'deleteAlertRule',
    summary: 'Deletes the given version of a stored rule; a replaced built-in rule applies again',
    params: schemas.keyPath,
    query: schemas.deleteQuery,
    response: schemas.writeResponse,
  })
  delete(
    @Param() { key }: KeyPath,
    @Query() { version }: z.output<typeof schemas.deleteQuery>,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<WriteResponse> {
    const write = { value: undefined, ifVersion: version, conflict: conflictOf(key) };
    return this.#write(key, 'deleted', write, { headers, signal });
  }

  #find(key: string, caller: Caller): Promise<z.output<typeof storedRule> | undefined> {
    return this.api.get(`${FAMILY}/${key}`, storedRule, caller).catch(ignoreNotFound);
  }

  #write(key: string, verb: string, write: DocumentWrite, caller: Caller): Promise<WriteResponse> {
    // For a session, config-sync records the gateway's token as the author.
    const author = this.clients.nameOf(caller.headers) ?? 'an anonymous viewer';
    const query = new URLSearchParams({ reason: `${verb} through a gateway by ${author}` });
    // A rule that no longer parses can still be disabled.
    if ((write.value as RuleDocument | undefined)?.disabled === true) query.set('allowBroken', 'true');
    return this.api.write(`${FAMILY}/${key}?${query.toString()}`, write, schemas.writeResponse, caller);
  }
}

function conflictOf(key: string): Fault {
  const detail = `cannot write the rule "${key}": another edit changed or deleted it; load it again`;
  return new Fault('aborted', detail, { reason: 'rule_conflict' });
}
