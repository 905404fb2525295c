/**
 * Saves converted files through a gateway.
 *
 * 1. A stored dashboard with other content is replaced only with `--replace`.
 * 2. A file never replaces the dashboard of an earlier file of the same run.
 * 3. A refused file or dashboard does not stop the run. A failure that would affect every file does.
 */
import { canonicalJson, hashOf } from '@ringwatch/config-store';
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import type { ConvertedDashboard, DashboardFile } from '@ringwatch/dashboards';
import { Fault } from '@ringwatch/kernel';
import { EXIT, Failure, type BrokerApi } from '@ringwatch/operator-client';
import { describeFileError } from '../config/document-folder.ts';
import { requestGateway } from '../query/gateway-flag.ts';
import { convertFile } from './dashboard-files.ts';

export interface ImportFlags {
  readonly dryRun?: boolean;
  readonly key?: string;
  readonly replace?: boolean;
}

export interface ImportedDashboard extends Omit<ConvertedDashboard, 'dashboard'> {
  readonly file: string;
  readonly title: string;
  readonly action: 'create' | 'replace' | 'unchanged';
  readonly url: string;
}

type Stored = GatewayResponses['getDashboard'];

/** The gateway's reasons that concern one dashboard. */
const DOCUMENT_REASON = /^(dashboard_|document_|malformed_json$|family_full$)/;

export function dashboardUrl(gateway: BrokerApi, key: string): string {
  return `${gateway.endpoint.url.replace(/\/+$/, '')}/dashboards/${key}`;
}

export class DashboardImport {
  readonly dashboards: ImportedDashboard[] = [];
  readonly errors: { readonly file: string; readonly detail: string }[] = [];
  readonly #filesByKey = new Map<string, { readonly file: string; readonly hash: string }>();

  constructor(
    private readonly gateway: BrokerApi,
    private readonly flags: ImportFlags,
  ) {}

  /** Adds the outcome to {@link dashboards} or {@link errors}. @throws {Failure} as in invariant 3. */
  async add(file: string): Promise<void> {
    let converted: DashboardFile;
    try {
      converted = await convertFile(file);
    } catch (error) {
      this.errors.push({ file, detail: error instanceof Fault ? error.detail : describeFileError(error) });
      return;
    }
    const count = converted.dashboards.length + converted.errors.length;
    if (this.flags.key !== undefined && count > 1)
      throw new Failure(`--key names one dashboard, but ${file} has ${count}; omit --key`, EXIT.usage);
    for (const detail of converted.errors) this.errors.push({ file, detail });
    for (const dashboard of converted.dashboards) await this.#addDashboard(file, dashboard);
  }

  async #addDashboard(file: string, converted: ConvertedDashboard): Promise<void> {
    const { dashboard, notes, panels } = converted;
    const key = this.flags.key ?? converted.key;
    try {
      const action = await this.#save(file, key, dashboard);
      const url = dashboardUrl(this.gateway, key);
      this.dashboards.push({ file, key, title: dashboard.title, action, url, panels, notes });
    } catch (error) {
      if (!(error instanceof Failure) || !DOCUMENT_REASON.test(error.reason ?? '')) throw error;
      this.errors.push({ file, detail: error.message });
    }
  }

  async #save(file: string, key: string, value: object): Promise<ImportedDashboard['action']> {
    const hash = contentHash(value);
    const earlier = this.#filesByKey.get(key);
    if (earlier?.hash === hash) return 'unchanged';
    if (earlier?.file === file) throw conflict(`two dashboards have the same key "${key}"; change one title`);
    if (earlier !== undefined)
      throw conflict(`${earlier.file} has the same key "${key}"; import this file separately with --key`);
    const stored = await this.#read(key);
    if (stored !== undefined && contentHash(stored.value) === hash) {
      this.#filesByKey.set(key, { file, hash });
      return 'unchanged';
    }
    if (stored !== undefined && this.flags.replace !== true)
      throw conflict(`a different dashboard has the key "${key}"; pass --replace, or choose another --key`);
    if (this.flags.dryRun !== true)
      await requestGateway(this.gateway, 'PUT', `dashboards/${key}`, {
        value,
        version: stored?.version ?? null,
      });
    this.#filesByKey.set(key, { file, hash });
    return stored === undefined ? 'create' : 'replace';
  }

  async #read(key: string): Promise<Stored | undefined> {
    try {
      return await requestGateway<Stored>(this.gateway, 'GET', `dashboards/${key}`);
    } catch (error) {
      if (error instanceof Failure && error.reason === 'document_missing') return undefined;
      throw error;
    }
  }
}

/** Hashes the value as it is sent, without its undefined fields. */
function contentHash(value: unknown): string {
  return hashOf(canonicalJson(JSON.parse(JSON.stringify(value))));
}

function conflict(detail: string): Failure {
  return new Failure(detail, EXIT.failed, 'dashboard_conflict');
}
