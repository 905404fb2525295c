/** The flag `--with-services`. A start that would hide the data of a folder's servers is refused. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCluster, readsEmbedded } from '../folder/data-folder.ts';
import { readServicesState, SERVICES_MODES, servicesPath, type ServicesMode } from './services-state.ts';

const FLAG = '--with-services';
const EXTERNAL_MARKER = 'external-servers';
const EXTERNAL_TEXT = `This folder last ran with --redis or --consul, so ringwatch start refuses ${FLAG}.\n`;

interface ExternalUrls {
  readonly redis: string | undefined;
  readonly consul: string | undefined;
}

/** Gives a bare flag its default value, because `parseArgs` has no optional values. */
export function withDefaultServicesMode(args: readonly string[]): string[] {
  return args.map((argument, i) => {
    const lacksValue = args[i + 1]?.startsWith('-') ?? true;
    return argument === FLAG && lacksValue ? `${FLAG}=standalone` : argument;
  });
}

/** Returns the flag's mode, or else the mode that the folder remembers. */
export function chooseServicesMode(
  given: string | undefined,
  data: string,
  urls: ExternalUrls,
): ServicesMode | undefined {
  const requested = SERVICES_MODES.find((mode) => mode === given);
  if (given !== undefined && requested === undefined)
    throw new Error(`${FLAG} takes standalone or sentinel, got ${JSON.stringify(given)}`);
  const remembered = readServicesState(data)?.mode;
  const external = nameExternalFlag(urls);
  if (remembered !== undefined && external !== undefined)
    throw new Error(
      `${external} would hide the data of the Redis and Consul in ${servicesPath(data)}. ` +
        'Omit it, or give --data another folder and restore a backup there.',
    );
  if (requested !== undefined && external !== undefined)
    throw new Error(`${FLAG} starts its own Redis and Consul, but ${external} is set. Omit one of them.`);
  if (requested !== undefined && remembered === undefined && ranOnExternalServers(data))
    throw new Error(
      `${data} last ran with --redis or --consul, and ${FLAG} would hide the data of those servers. ` +
        'Give their URLs again, or give --data another folder.',
    );
  return requested ?? remembered;
}

/** Returns the notice of the start that changes a folder with embedded history to the servers. */
export function describeConversion(data: string, mode: ServicesMode | undefined): string | undefined {
  if (mode === undefined || readServicesState(data) !== undefined || !readsEmbedded(data)) return undefined;
  return (
    `${data} now uses Redis and Consul at every start, and cannot change back. ` +
    'Its earlier data is kept; "ringwatch store move --from embedded" moves that history into Redis'
  );
}

/** Call it only while the apps hold their locks, so that a refused start changes nothing. */
export function recordExternalServers(data: string, urls: ExternalUrls): void {
  const marker = join(data, EXTERNAL_MARKER);
  if (nameExternalFlag(urls) === undefined) rmSync(marker, { force: true });
  else if (!existsSync(marker)) writeFileSync(marker, EXTERNAL_TEXT);
}

function nameExternalFlag({ redis, consul }: ExternalUrls): string | undefined {
  if (redis !== undefined) return '--redis (RINGWATCH_REDIS_URL)';
  return consul === undefined ? undefined : '--consul (RINGWATCH_CONSUL_URL)';
}

export function ranOnExternalServers(data: string): boolean {
  if (existsSync(join(data, EXTERNAL_MARKER))) return true;
  // Without a marker, a missing embedded store shows that an external server was used.
  const embeddedStores = [join(data, 'broker', 'store'), join(data, 'config-sync', 'kv')];
  return hasCluster(data) && !embeddedStores.every((path) => existsSync(path));
}
