/**
 * The receivers of one process: those of its flags, its receivers file and its `prometheus.yml`. A file is
 * read again when it changes, and an invalid file keeps its previous receivers.
 */
import type { Routing } from '@ringwatch/alerting';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { isBlankFile } from '@ringwatch/kernel/system';
import type { Finding, FoundAlertmanagers } from '@ringwatch/scrape/prometheus';
import { defaultHttpOf } from './post-json.ts';
import { alertmanagersAt, webhooksAt } from './url-receivers.ts';
import { WatchedFiles } from './watched-files.ts';

export interface ReceiverFlags {
  readonly alertmanagerUrl: readonly string[];
  readonly webhookUrl: readonly string[];
  /** The path of the receivers file. */
  readonly receivers?: string | undefined;
  /** Whether that file may be missing or blank. */
  readonly receiversOptional?: boolean | undefined;
  /** The path of a `prometheus.yml`. */
  readonly alertingConfig?: string | undefined;
}

export interface ReceiverOptions {
  readonly externalLabels: Readonly<Record<string, string>>;
  /** The variables of proxies, and of Kubernetes and Consul clients. */
  readonly env: NodeJS.ProcessEnv;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Ends the reloads and the discovery. */
  readonly signal: AbortSignal;
}

type Source = 'receivers file' | 'alerting configuration' | 'Alertmanager discovery';
type Load = (watched: WatchedFiles) => Promise<void>;

const POLL_MS = 2_000;
/** A file may be invalid because of another file, such as a secret that does not exist yet. */
const POLLS_PER_RETRY = 15;

export class Receivers {
  /** By source: why it is not applied, or undefined. */
  readonly problems = new Map<Source, string | undefined>();
  readonly #listeners: ((routing: Routing) => void)[] = [];
  #filed: Routing = { receivers: [] };
  #found: FoundAlertmanagers['alertmanagers'] = [];
  #discovery: AbortController | undefined;

  private constructor(
    private readonly flags: ReceiverFlags,
    private readonly options: ReceiverOptions,
  ) {}

  /** @throws {Fault} `invalid_argument`, with the line of each error in a file. */
  static async open(flags: ReceiverFlags, options: ReceiverOptions): Promise<Receivers> {
    const opened = new Receivers(flags, options);
    const { receivers, alertingConfig } = flags;
    if (receivers !== undefined)
      await opened.#follow('receivers file', receivers, (watched) =>
        opened.#loadReceivers(receivers, watched),
      );
    if (alertingConfig !== undefined)
      await opened.#follow('alerting configuration', alertingConfig, () =>
        opened.#loadAlerting(alertingConfig),
      );
    return opened;
  }

  get routing(): Routing {
    const { alertmanagerUrl, webhookUrl } = this.flags;
    const http = defaultHttpOf(this.options.env);
    const flagged = [...alertmanagersAt(alertmanagerUrl, http, this.#found), ...webhooksAt(webhookUrl, http)];
    return { ...this.#filed, receivers: [...flagged, ...this.#filed.receivers] };
  }

  onChange(listener: (routing: Routing) => void): void {
    this.#listeners.push(listener);
  }

  /** A process without the file loads neither the YAML nor the mail library. */
  async #loadReceivers(path: string, watched: WatchedFiles): Promise<void> {
    if (this.flags.receiversOptional === true && (await isBlankFile(path))) this.#filed = { receivers: [] };
    else {
      const { readReceiversFile } = await import('./receivers-file.ts');
      const { receivers, inhibitRules, warnings } = await readReceiversFile(path, {
        ...this.options,
        watched,
      });
      this.#filed = { receivers, inhibitRules };
      for (const detail of warnings.map(formatWarning))
        this.options.logger.warn({ detail }, 'a template of the receivers file may fail');
    }
    this.#publish();
  }

  async #loadAlerting(path: string): Promise<void> {
    const { discoverAlertmanagers, loadAlertingConfig } = await import('@ringwatch/scrape/prometheus');
    const sets = await loadAlertingConfig(path, this.options.env);
    this.#discovery?.abort();
    this.#discovery = new AbortController();
    const onChange = ({ alertmanagers, problems }: FoundAlertmanagers): void => {
      // A discovery that has failed, or has not responded yet, says nothing about the known Alertmanagers.
      if (alertmanagers.length > 0 || problems.length === 0) this.#found = alertmanagers;
      this.problems.set('Alertmanager discovery', problems[0]);
      this.#publish();
    };
    const signal = AbortSignal.any([this.options.signal, this.#discovery.signal]);
    discoverAlertmanagers(sets, { ...this.options, signal, onChange });
  }

  #publish(): void {
    const { routing } = this;
    for (const listener of this.#listeners) listener(routing);
  }

  async #follow(source: Source, path: string, load: Load): Promise<void> {
    const watched = new WatchedFiles(path);
    await watched.beginLoad();
    await load(watched);
    this.problems.set(source, undefined);
    void this.#poll(source, watched, load);
  }

  /** A change applies once it has stayed for one poll, so a file that is being written is not read. */
  async #poll(source: Source, watched: WatchedFiles, load: Load): Promise<void> {
    const { clock, signal } = this.options;
    let seen = watched.loadedVersion;
    for (let polls = 1; !signal.aborted; polls++) {
      await sleep(clock, POLL_MS, signal);
      const previous = seen;
      seen = await watched.readVersion();
      const isRetry = this.problems.get(source) !== undefined && polls % POLLS_PER_RETRY === 0;
      if (signal.aborted || seen !== previous || (seen === watched.loadedVersion && !isRetry)) continue;
      await watched.beginLoad();
      await this.#reload(source, () => load(watched));
    }
  }

  async #reload(source: Source, load: () => Promise<void>): Promise<void> {
    const { logger } = this.options;
    try {
      await load();
      this.problems.set(source, undefined);
      logger.info({ source }, 'reloaded the receivers');
    } catch (error) {
      const { detail } = toFault(error);
      if (detail !== this.problems.get(source))
        logger.error({ source, detail }, 'reload failed; the previous receivers stay in use');
      this.problems.set(source, detail);
    }
  }
}

/** @returns the risks in the file's settings. @throws {Fault} as {@link Receivers.open}. */
export async function checkReceiversFile(path: string): Promise<string[]> {
  const { readReceiversFile } = await import('./receivers-file.ts');
  const { receivers, warnings } = await readReceiversFile(path);
  return [...warnings.map(formatWarning), ...listHints(receivers)];
}

export function listHints(receivers: Routing['receivers']): string[] {
  return receivers.flatMap(({ name, hint }) => (hint === undefined ? [] : `receiver ${name}: ${hint}`));
}

function formatWarning({ file, line, setting, message }: Finding): string {
  return `${file}:${line}: ${setting}: ${message}`;
}
