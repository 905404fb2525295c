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
import { conditionOf, etagOf, isSet } from './conditions.ts';
import { StoredAnswers, writeAnswer } from './document-answer.ts';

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
    @Headers() headers: IncomingHttpHeaders,
    @Res({ passthrough: true }) reply: FastifyReply,
    @Query('dryRun') dryRun: unknown,
    @Query('allowBroken') allowBroken: unknown,
  ): Promise<object> {
    const options = {
      ...this.#optionsOf(family, headers),
      dryRun: isSet('dryRun', dryRun),
      allowBroken: isSet('allowBroken', allowBroken),
    };
    const result = await this.store.putJson(family, key, value, options);
    void reply.header('etag', etagOf(result.document.version));
    return writeAnswer(result, options);
  }

  @Delete(':family/:key')
  async delete(
    @Param('family') family: string,
    @Param('key') key: string,
    @Headers() headers: IncomingHttpHeaders,
    @Query('dryRun') dryRun: unknown,
  ): Promise<object> {
    const options = { ...this.#optionsOf(family, headers), dryRun: isSet('dryRun', dryRun) };
    return writeAnswer(await this.store.delete(family, key, options), options);
  }

  #optionsOf(family: string, headers: IncomingHttpHeaders): WriteOptions {
    this.clients.check(headers, `configure:${family}`);
    // Writing access rules can grant any right, so it requires `operate`.
    if (family === 'access') this.clients.check(headers, 'operate');
    const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = headers;
    return { ...conditionOf(ifMatch, ifNoneMatch), by: this.clients.nameOf(headers) };
  }

  /** Lets an operator confirm that the missing documents were deleted on purpose. */
  @Post(':family/release')
  @HttpCode(200)
  async release(@Headers() headers: IncomingHttpHeaders, @Param('family') family: string): Promise<object> {
    this.#optionsOf(family, headers);
    return { family, deleted: await this.store.release(family) };
  }
}
