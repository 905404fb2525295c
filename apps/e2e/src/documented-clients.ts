/**
 * The requests that Prometheus and Grafana make when configured as in docs/security/tokens-and-roles.md. Only
 * the addresses and files in a snippet are replaced with the test's own.
 */
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parse } from 'yaml';

const DOCUMENT = join(import.meta.dirname, '../../../docs/security/tokens-and-roles.md');

export interface Answer {
  readonly status: number | undefined;
  readonly body: string;
}

/** Contents, by the path that a snippet names. */
type Files = Readonly<Record<string, string>>;

interface ScrapeConfig {
  readonly scheme?: string;
  readonly metrics_path?: string;
  readonly tls_config?: { readonly ca_file?: string };
  readonly authorization?: { readonly type?: string; readonly credentials_file?: string };
  readonly static_configs: readonly { readonly targets: readonly string[] }[];
}

interface DataSource {
  readonly url: string;
  readonly basicAuth?: boolean;
  readonly basicAuthUser?: string;
  readonly jsonData: { readonly tlsAuthWithCACert?: boolean; readonly allowedHosts: readonly string[] };
  readonly secureJsonData: { readonly basicAuthPassword?: string; readonly tlsCACert?: string };
}

/** @throws if the URL is not `https:` or the server's certificate is not signed by `ca`. */
export function getSecurely(url: string, ca: string | undefined, authorization?: string): Promise<Answer> {
  const headers = authorization === undefined ? {} : { authorization };
  return new Promise((resolve, reject) => {
    get(url, { ca, headers, agent: false }, (answer) => {
      text(answer).then((body) => resolve({ status: answer.statusCode, body }), reject);
    }).on('error', reject);
  });
}

/**
 * Scrapes each target once.
 * @param running maps each documented default port to the URL of a running process.
 */
export function scrapeAsPrometheus(running: Files, files: Files): Promise<readonly Answer[]> {
  const { scrape_configs: jobs } = snippetOf('Prometheus') as { scrape_configs: readonly ScrapeConfig[] };
  const scrapes = jobs.flatMap((job) => {
    const { scheme = 'http', metrics_path: path = '/metrics', tls_config: tls, authorization } = job;
    const shown = `${authorization?.type ?? 'Bearer'} ${files[authorization?.credentials_file ?? '']}`;
    return job.static_configs
      .flatMap(({ targets }) => targets)
      .map((target) => moved(`${scheme}://${target}${path}`, running))
      .map((url) => getSecurely(url, files[tls?.ca_file ?? ''], shown));
  });
  return Promise.all(scrapes);
}

/**
 * Sends a panel's request for `path` through the data source.
 * @param running as above.
 */
export function askAsGrafana(path: string, running: Files, files: Files): Promise<Answer> {
  const { datasources } = snippetOf('Grafana') as { datasources: readonly [DataSource] };
  const [{ url, basicAuth, basicAuthUser, jsonData, secureJsonData }] = datasources;
  if (!jsonData.allowedHosts.some((host) => url.startsWith(host)))
    throw new Error(`${url} is not in allowedHosts`);
  const expanded = (value = ''): string =>
    value.replace(/\$__file\{(.+)\}/, (_, at: string) => `${files[at]}`);
  const pair = `${basicAuthUser}:${expanded(secureJsonData.basicAuthPassword)}`;
  const ca = jsonData.tlsAuthWithCACert ? expanded(secureJsonData.tlsCACert) : undefined;
  return getSecurely(moved(`${url}${path}`, running), ca, basicAuth ? `Basic ${btoa(pair)}` : undefined);
}

/** The block of YAML whose first line ends in `# for PROGRAM`. */
function snippetOf(program: string): unknown {
  const block = new RegExp(`\`\`\`yaml\\n(.* # for ${program}\\n[^\`]*)`).exec(
    readFileSync(DOCUMENT, 'utf8'),
  );
  if (block?.[1] === undefined)
    throw new Error(`docs/security/tokens-and-roles.md has no snippet of ${program}`);
  return parse(block[1]);
}

function moved(documented: string, running: Files): string {
  const url = new URL(documented);
  const to = running[url.port];
  if (to === undefined) throw new Error(`no test process corresponds to ${documented}`);
  url.host = new URL(to).host;
  return url.href;
}
