import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Header, Headers, Param, Query } from '@nestjs/common';
import { ALL_FAMILIES } from '@ringwatch/config-store';
import { RINGWATCH, familyOfId, pageOfDocuments } from '@ringwatch/config-store/internal';
import { Fault } from '@ringwatch/kernel';
import { checkQuery } from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import type { z } from 'zod';
import { ClientSignal } from '../client-signal.ts';
import { Route } from '../route.ts';
import { ConfigSyncApi } from './config-sync-api.ts';
import * as schemas from './configuration-schemas.ts';

/** Access rules hold token hashes, so the gateway serves them to nobody. */
const SERVED_FAMILIES = ALL_FAMILIES.filter((family) => family !== 'access');

/** Read-only configuration for the dashboard. A caller sees only the families that it may read. */
@Controller('api/v1/configuration')
export class ConfigurationController {
  constructor(
    private readonly api: ConfigSyncApi,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'configure',
    id: 'getConfiguration',
    summary: 'The configuration stores, their drift, and the state of each broker and gateway',
    response: schemas.overviewResponse,
  })
  @Header('cache-control', 'no-store')
  async overview(
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof schemas.overviewResponse>> {
    const families: string[] = SERVED_FAMILIES.filter((one) =>
      this.clients.mayConfigure(headers, `${one}:read`),
    );
    const isVisible = (id: string): boolean => families.includes(familyOfId(id));
    const [stores, { consumers }] = await Promise.all([
      this.api.get('status', schemas.storesResponse, { headers, signal }),
      this.api.get('consumers', schemas.consumersResponse, { headers, signal }),
    ]);
    return {
      ...stores,
      families,
      drift: stores.drift.filter(({ id }) => id === '.meta' || isVisible(id)),
      consumers: consumers.map((consumer) => ({
        ...consumer,
        behind: consumer.behind.filter(isVisible),
        rejected: consumer.rejected.filter(({ id }) => isVisible(id)),
      })),
    };
  }

  @Route({
    get: ':family',
    right: 'configure',
    id: 'listConfigurationDocuments',
    summary: 'One page of the documents of a family, by key',
    query: schemas.documentsQuery,
    response: schemas.documentsResponse,
    // The right to the family is checked first.
    validate: 'in-handler',
  })
  @Header('cache-control', 'no-store')
  async documents(
    @Param('family') name: string,
    @Query() query: unknown,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof schemas.documentsResponse>> {
    const family = this.#admit(name, headers);
    const wanted = checkQuery(schemas.documentsQuery, query);
    const listing = await this.api.get(`config/${family}`, schemas.listingResponse, { headers, signal });
    const unreadable = listing.unreadable.slice(0, schemas.PAGE_DOCUMENTS);
    return { ...pageOfDocuments(listing.documents, { ...wanted, size: schemas.PAGE_DOCUMENTS }), unreadable };
  }

  @Route({
    get: ':family/:key/history',
    right: 'configure',
    id: 'getConfigurationHistory',
    summary: 'The versions of a document, newest first',
    response: schemas.historyResponse,
  })
  @Header('cache-control', 'no-store')
  history(
    @Param('family') name: string,
    @Param('key') key: string,
    @Headers() headers: IncomingHttpHeaders,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof schemas.historyResponse>> {
    const family = this.#admit(name, headers);
    // A valid key has no slash and is not a dot segment, so it cannot address another family.
    RINGWATCH.checkKey(family, key);
    const path = `config/${family}/${encodeURIComponent(key)}/history`;
    return this.api.get(path, schemas.historyResponse, { headers, signal });
  }

  #admit(name: string, headers: IncomingHttpHeaders): (typeof SERVED_FAMILIES)[number] {
    const family = SERVED_FAMILIES.find((one) => one === name);
    if (family === undefined) {
      const detail = `the gateway serves only the families ${SERVED_FAMILIES.join(', ')}`;
      throw new Fault('not_found', detail, { reason: 'unknown_family' });
    }
    this.clients.check(headers, `configure:${family}:read`);
    return family;
  }
}
