/** Loads a library from a built checkout of ringwatch, which may be another release. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

interface Libraries {
  '@ringwatch/cluster': typeof import('@ringwatch/cluster');
  '@ringwatch/dashboards': typeof import('@ringwatch/dashboards');
  '@ringwatch/history-blocks': typeof import('@ringwatch/history-blocks');
  '@ringwatch/host-measures': typeof import('@ringwatch/host-measures');
}

export function importFrom<N extends keyof Libraries>(checkout: string, name: N): Promise<Libraries[N]> {
  const path = createRequire(join(checkout, 'package.json')).resolve(name);
  return import(pathToFileURL(path).href) as Promise<Libraries[N]>;
}
