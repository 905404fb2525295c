import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Query } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { RetentionAdmin } from '@ringwatch/cluster-node';
import type { ForwardRetentionReply, ForwardRetentionRequest } from '@ringwatch/contracts';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const rule = z.object({
  hosts: z.string().meta({ description: 'A glob of host ids. The first matching rule applies' }),
  historyMs: z.number(),
  rawMs: z.number(),
  isRawOnly: z.boolean().optional(),
});
const effect = z.object({
  rule: z.int().meta({ description: 'A position in `rules`' }),
  data: z.enum(['history', 'raw-reports', 'rollups']),
  outcome: z.enum(['deleted', 'shortened', 'lengthened']),
  hosts: z.int(),
  startMs: z.number(),
  endMs: z.number(),
  bytes: z.number().meta({ description: 'An estimate for one replica; 0 for raw reports' }),
});
const previewResponse = z
  .object({
    digest: z.string(),
    rules: z.array(rule),
    usesDefault: z.boolean().meta({ description: 'The settings have no `historyRetentionMs`' }),
    hasRawReports: z.boolean().meta({ description: 'The store is Redis, so `rawMs` applies' }),
    effects: z.array(effect),
  })
  .meta({ id: 'RetentionPreview' });
const applyQuery = z.strictObject({
  digest: z.string().meta({ description: 'The `digest` of the preview' }),
});
const applyResponse = z.object({ partitions: z.int() });

/** Serves `ringwatch retention apply`. */
@Controller('api/v1/retention')
export class RetentionController {
  constructor(
    private readonly admin: RetentionAdmin,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'preview',
    right: 'operate',
    id: 'previewRetention',
    summary: 'Describes the stored history that the retention in force would delete or keep longer',
    response: previewResponse,
  })
  preview(): Promise<z.output<typeof previewResponse>> {
    return this.admin.preview();
  }

  @Route({
    post: 'apply',
    right: 'operate',
    id: 'applyRetention',
    summary: 'Applies the previewed retention to stored history',
    query: applyQuery,
    response: applyResponse,
  })
  async apply(
    @Headers() headers: IncomingHttpHeaders,
    @Query() { digest }: z.output<typeof applyQuery>,
  ): Promise<z.output<typeof applyResponse>> {
    return { partitions: await this.admin.apply(digest, this.clients.nameOf(headers)) };
  }

  @GrpcMethod('PeerService', 'ForwardRetention')
  forwardRetention(request: ForwardRetentionRequest): Promise<ForwardRetentionReply> {
    return this.admin.serve(request);
  }
}
