import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers } from '@nestjs/common';
import {
  mergeSourcesSchema,
  RecoverySources,
  refillSourcesSchema,
  REQUESTED_EPOCH_MAX,
  type MergeSources,
  type RefillSources,
} from '@ringwatch/config-store/internal';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const epochRequest = z.strictObject({ after: z.number().int().min(1).max(REQUESTED_EPOCH_MAX) });
const epochResponse = z.object({ epoch: z.number().int() });

/** The HTTP handlers behind `ringwatch config refill` and `merge`, which write documents with `apply`. */
@Controller('api/v1/recovery')
export class RecoveryController {
  constructor(
    private readonly sources: RecoverySources,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'saved',
    right: 'configure',
    id: 'getRefillSources',
    summary: 'The documents in the source of truth, in memory and in the Redis copy, including tombstones',
    response: refillSourcesSchema,
  })
  readSaved(@Headers() headers: IncomingHttpHeaders): Promise<RefillSources> {
    return this.sources.readForRefill((family) => this.clients.mayConfigure(headers, `${family}:read`));
  }

  @Route({
    get: 'embedded',
    right: 'configure',
    id: 'getMergeSources',
    summary: 'The documents in Consul and in the embedded store that it has replaced',
    response: mergeSourcesSchema,
  })
  readEmbedded(@Headers() headers: IncomingHttpHeaders): Promise<MergeSources> {
    return this.sources.readForMerge((family) => this.clients.mayConfigure(headers, `${family}:read`));
  }

  @Route({
    post: 'embedded/dismiss',
    right: 'configure:*',
    id: 'dismissEmbedded',
    summary: 'Ends the warning about embedded documents that Consul lacks, or about an omitted Consul',
  })
  dismissEmbedded(): Promise<void> {
    return this.sources.dismissEmbedded();
  }

  @Route({
    post: 'epoch',
    right: 'configure:*',
    id: 'raiseEpoch',
    summary: 'Makes the stored documents supersede all versions up to an epoch',
    body: epochRequest,
    response: epochResponse,
  })
  async raiseEpoch(
    @Body() { after }: z.output<typeof epochRequest>,
  ): Promise<z.output<typeof epochResponse>> {
    return { epoch: await this.sources.supersede(after) };
  }
}
