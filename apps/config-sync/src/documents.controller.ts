import type { IncomingHttpHeaders } from 'node:http';
import {
  Body,
  Controller,
  Delete,
  Get,
  Headers,
  HttpCode,
  Param,
  Post,
  Put,
  Query,
  Res,
} from '@nestjs/common';
import { ConfigStore, type WriteOptions } from '@ringwatch/config-store';
import { Clients } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';
import { readRequest, readVersion, rollbackRequest } from './change-requests.ts';
import { conditionOf, etagOf, isSet, textOf } from './conditions.ts';
import { StoredAnswers, withVersionText, writeAnswer } from './document-answer.ts';
import { checkWriteRight } from './write-rights.ts';

/** `QUERY_PARAMETERS` defines which of these each route accepts. */
type WriteQuery = Partial<Record<'dryRun' | 'allowBroken' | 'reason', unknown>>;

/** The HTTP handlers for documents. */
@Controller('api/v1/config')
export class DocumentsController {
  constructor(
    private readonly store: ConfigStore,
    private readonly answers: StoredAnswers,
    private readonly clients: Clients,
  ) {}

  @Get(':family')
  async list(@Param('family') family: string, @Headers() headers: IncomingHttpHeaders): Promise<object> {
    this.clients.check(headers, `configure:${family}`);
    const { documents, unreadable } = await this.store.list(family);
    return { documents: documents.map((document) => this.answers.of(document)), unreadable };
  }

  @Get(':family/:key')
  async get(
    @Param('family') family: string,
    @Param('key') key: string,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<object> {
    this.clients.check(reply.request.headers, `configure:${family}`);
    const document = await this.store.get(family, key);
    void reply.header('etag', etagOf(document.version));
    return this.answers.of(document);
  }

  @Put(':family/:key')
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

  @Delete(':family/:key')
  async delete(
    @Param('family') family: string,
    @Param('key') key: string,
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: WriteQuery,
  ): Promise<object> {
    const options = this.#optionsOf(family, headers, query);
    return writeAnswer(await this.store.delete(family, key, options), options);
  }

  @Get(':family/:key/history')
  async history(
    @Param('family') family: string,
    @Param('key') key: string,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<object> {
    this.clients.check(headers, `configure:${family}`);
    return { versions: (await this.store.history(family, key)).map(withVersionText) };
  }

  @Post(':family/:key/rollback')
  @HttpCode(200)
  async rollback(
    @Param('family') family: string,
    @Param('key') key: string,
    @Body() body: unknown,
    @Query() query: WriteQuery,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<object> {
    const options = this.#optionsOf(family, reply.request.headers, query);
    const { version, reason } = readRequest(rollbackRequest, body);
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
  @Post(':family/release')
  @HttpCode(200)
  async release(@Headers() headers: IncomingHttpHeaders, @Param('family') family: string): Promise<object> {
    this.#optionsOf(family, headers);
    return { family, deleted: await this.store.release(family) };
  }
}
