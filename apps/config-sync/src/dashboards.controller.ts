import { Controller } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import {
  ConfigStore,
  formatVersion,
  type HistoryVersion,
  type StoredDocument,
} from '@ringwatch/config-store';
import { DashboardIndex } from '@ringwatch/config-store/internal';
import type * as wire from '@ringwatch/contracts/internal/dashboards';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import { readVersion } from './change-requests.ts';
import { parseValue } from './document-message.ts';

const FAMILY = 'dashboards';
const AUTHOR_CHARS_MAX = 256;

/**
 * Serves dashboards to gateways. Only a gateway can verify a viewer's session, so it checks the rights and
 * names the author. Its certificate gives it no other family, and this family has a size limit.
 */
@Controller()
export class DashboardsController {
  constructor(
    private readonly store: ConfigStore,
    private readonly index: DashboardIndex,
    private readonly clients: Clients,
  ) {}

  @GrpcMethod('DashboardService', 'ListDashboards')
  async list(): Promise<wire.ListDashboardsReply> {
    return { dashboards: await this.index.list() };
  }

  @GrpcMethod('DashboardService', 'GetDashboard')
  async get({ key }: wire.GetDashboardRequest): Promise<wire.DashboardVersion> {
    const document = await this.store.get(FAMILY, key);
    if (document.missing !== true) return encodeVersion(document);
    // The listing lacks a lost dashboard too, and an import must create it again.
    const detail =
      `the source of truth has lost ${FAMILY}/${key}; run "ringwatch config refill" to restore it, ` +
      `or "ringwatch config delete ${FAMILY}/${key}"`;
    throw new Fault('not_found', detail, { reason: 'document_missing' });
  }

  @GrpcMethod('DashboardService', 'GetDashboardHistory')
  async history({ key }: wire.GetDashboardRequest): Promise<wire.GetDashboardHistoryReply> {
    const versions = await this.store.history(FAMILY, key);
    return { versions: versions.map(encodeVersion) };
  }

  @GrpcMethod('DashboardService', 'WriteDashboard')
  async write({
    key,
    valueJson,
    ifVersion,
    author,
  }: wire.WriteDashboardRequest): Promise<wire.WriteDashboardReply> {
    const options = { ifVersion: readVersion(ifVersion), by: author?.slice(0, AUTHOR_CHARS_MAX) };
    if (author === undefined && this.clients.access?.isLocal === false) {
      const detail = 'config-sync refuses anonymous changes to dashboards; start the gateway with --access';
      throw new Fault('failed_precondition', detail, { reason: 'config_sync_refused' });
    }
    const { document } =
      valueJson === undefined
        ? await this.store.delete(FAMILY, key, options)
        : await this.store.putJson(FAMILY, key, parseValue(valueJson), options);
    return { version: formatVersion(document.version) };
  }
}

function encodeVersion({
  version,
  value = null,
  atMs = 0,
  by,
}: StoredDocument | HistoryVersion): wire.DashboardVersion {
  return { version: formatVersion(version), valueJson: JSON.stringify(value), atMs, author: by };
}
