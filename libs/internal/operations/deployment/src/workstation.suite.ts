/** A temporary folder with tarballs, in which specs write inventories and deploy them. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { onTestFinished } from 'vitest';
import * as deployment from './index.ts';

/** The package's root is the folder that has the units. */
export const ROOT = dirname(join(import.meta.dirname, '../../../../../docker'));
export const ONE_MACHINE = `cluster: prod
machines:
  m1: { address: 10.0.0.1, apps: [broker, gateway, config-sync, agent] }
`;
const VERSION = '1.2.3';

export class Workstation {
  readonly folder = mkdtempSync(join(tmpdir(), "ringwatch-o'brien $HOME-"));
  readonly out = join(this.folder, 'deployment');

  constructor(private readonly library: typeof deployment = deployment) {
    for (const app of ['', '-agent', '-broker', '-config-sync', '-visualization-gateway'])
      this.write(`ringwatch${app}-${VERSION}.tgz`, gzipSync(`tarball${app}`));
    onTestFinished(() => rmSync(this.folder, { recursive: true }));
  }

  write(path: string, content: string | Buffer): string {
    const file = join(this.folder, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content);
    return file;
  }

  /** @param path is relative to the output folder. */
  read(path: string): string {
    return readFileSync(join(this.out, path), 'utf8');
  }

  /** Returns the files below a path of the output folder. */
  readAll(path = '.'): Map<string, string> {
    const entries = readdirSync(join(this.out, path), { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile());
    const paths = files.map(({ parentPath, name }) => relative(this.out, join(parentPath, name)));
    return new Map(paths.sort().map((file) => [file, this.read(file)]));
  }

  async deploy(
    text: string,
    onChange: (path: string) => void = () => undefined,
  ): Promise<deployment.DeployResult> {
    const inventory = await this.library.readInventory(this.write('inventory.yaml', text));
    return this.library.deploy(inventory, { out: this.out, packageRoot: ROOT, version: VERSION, onChange });
  }
}
