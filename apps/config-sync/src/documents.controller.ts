import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, Param, Query, Res } from '@nestjs/common';
import { ConfigStore, type StoredDocument, type WriteOptions } from '@ringwatch/config-store';
import { Clients } from '@ringwatch/service';
import { Route, validateRequest } from '@ringwatch/service/nest';
import type { FastifyReply } from 'fastify';
import { z } from 'zod';
import { readVersion, rollbackRequest } from './change-requests.ts';
import { conditionOf, etagOf, isSet, textOf } from './conditions.ts';
import { StoredAnswers, withVersionText, writeAnswer } from './document-answer.ts';
import {
  documentPath,
  etagHeader,
  familyPath,
  keyPath,
  putQuery,
  rollbackQuery,
  ruleQuery,
  writeConditions,
  writeQuery,
} from './document-parameters.ts';
import { perFamily } from './family-variants.ts';
import { deletedDocument, historyAnswer, releaseAnswer, writtenDocument } from './rest-schemas.ts';
import { checkWriteRight } from './write-rights.ts';

/** Each route's `query` defines which of these parameters it accepts. */
type WriteQuery = Partial<Record<'dryRun' | 'allowBroken' | 'reason', unknown>>;

/** The HTTP handlers for documents. Each checks the right to the family before it validates the request. */
@Controller('api/v1/config')
export class DocumentsController {
  constructor(
    private readonly store: ConfigStore,
    private readonly answers: StoredAnswers,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: ':family',
    right: 'configure',
    id: 'list',
    summary: 'The documents of a family, by key',
    status: 200,
    variants: perFamily(({ stored }) => ({
      response: z.object({
        documents: z.array(stored),
        unreadable: z.array(z.string()),
        missing: z.array(stored).optional().describe('Documents in force that the source of truth has lost'),
      }),
    })),
  })
  async list(@Param('family') family: string, @Headers() headers: IncomingHttpHeaders): Promise<object> {
    this.clients.check(headers, `configure:${family}:read`);
    const { documents, unreadable, missing } = await this.store.list(family);
    const encode = (document: StoredDocument): object => this.answers.of(document);
    return { documents: documents.map(encode), unreadable, missing: missing?.map(encode) };
  }

  @Route({
    get: ':family/:key',
    right: 'configure',
    id: 'get',
    summary: 'A document of a family',
    params: keyPath,
    status: 200,
    success: { headers: etagHeader },
    validate: 'in-handler',
    variants: perFamily(({ stored }) => ({ response: stored })),
  })
  async get(
    @Param('family') family: string,
    @Param('key') key: string,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<object> {
    this.clients.check(reply.request.headers, `configure:${family}:read`);
    const document = await this.store.get(family, key);
    void reply.header('etag', etagOf(document.version));
    return this.answers.of(document);
  }

  @Route({
    put: ':family/:key',
    right: 'configure',
    id: 'put',
    summary: 'Writes a document of a family',
    params: keyPath,
    query: putQuery,
    headers: writeConditions,
    status: 200,
    success: { headers: etagHeader },
    validate: 'in-handler',
    variants: perFamily(({ name, value }) => ({
      query: name === 'alert-rules' ? ruleQuery : writeQuery,
      body: value,
      response: writtenDocument(value),
    })),
  })
  async put(
    @Param('family') family: string,
    @Param('key') key: string,
    @Body() value: unknown,
    @Query() query: WriteQuery,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<object> {
    const options = this.#optionsOf(family, reply.request.headers, query);
    const result = await this.store.putJson(family, key, value, options);
    void reply.header('etag', etagOf(result.document.version));
    return writeAnswer(result, options);
  }

  @Route({
    delete: ':family/:key',
    right: 'configure',
    id: 'delete',
    summary: 'Deletes a document of a family',
    params: keyPath,
    query: writeQuery,
    headers: writeConditions,
    response: deletedDocument,
    validate: 'in-handler',
    variants: perFamily(() => ({})),
  })
  async delete(
    @Param('family') family: string,
    @Param('key') key: string,
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: WriteQuery,
  ): Promise<object> {
    const options = this.#optionsOf(family, headers, query);
    return writeAnswer(await this.store.delete(family, key, options), options);
  }

  @Route({
    get: ':family/:key/history',
    right: 'configure',
    id: 'getHistory',
    summary: 'The last versions of a document',
    params: documentPath,
    response: historyAnswer,
    validate: 'in-handler',
  })
  async history(
    @Param('family') family: string,
    @Param('key') key: string,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<object> {
    this.clients.check(headers, `configure:${family}:read`);
    return { versions: (await this.store.history(family, key)).map(withVersionText) };
  }

  @Route({
    post: ':family/:key/rollback',
    right: 'configure',
    id: 'rollback',
    summary: 'Writes an earlier version as a new one',
    params: documentPath,
    query: rollbackQuery,
    headers: writeConditions,
    body: rollbackRequest,
    response: z.union([writtenDocument(z.unknown()), deletedDocument]),
    validate: 'in-handler',
  })
  async rollback(
    @Param('family') family: string,
    @Param('key') key: string,
    @Body() body: unknown,
    @Query() query: WriteQuery,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<object> {
    const options = this.#optionsOf(family, reply.request.headers, query);
    const { version, reason } = validateRequest(rollbackRequest, body);
    const result = await this.store.rollback(family, key, readVersion(version), { ...options, reason });
    if (result.document.text !== undefined) void reply.header('etag', etagOf(result.document.version));
    return writeAnswer(result, options);
  }

  #optionsOf(family: string, headers: IncomingHttpHeaders, query: WriteQuery = {}): WriteOptions {
    checkWriteRight(this.clients, headers, family);
    const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = headers;
    return {
      ...conditionOf(ifMatch, ifNoneMatch),
      by: this.clients.nameOf(headers),
      reason: textOf('reason', query.reason),
      dryRun: isSet('dryRun', query.dryRun),
      allowBroken: isSet('allowBroken', query.allowBroken),
    };
  }

  /** Lets an operator confirm that the missing documents were deleted on purpose. */
  @Route({
    post: ':family/release',
    right: 'configure',
    id: 'release',
    summary: 'Releases a held family by deleting its missing documents',
    params: familyPath,
    response: releaseAnswer,
    validate: 'in-handler',
  })
  async release(@Headers() headers: IncomingHttpHeaders, @Param('family') family: string): Promise<object> {
    this.#optionsOf(family, headers);
    return { family, deleted: await this.store.release(family) };
  }
}
