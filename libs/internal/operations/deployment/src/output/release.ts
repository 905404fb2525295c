/** The files of this release that a deployment copies: units, scripts and tarballs. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { assert, Fault } from '@ringwatch/kernel';
import type { Files, Inventory } from '../inventory/inventory.ts';
import type { Program } from './process-folder.ts';

/** Each package has a command of the same name. Only the whole package has the CLI, which takes backups. */
const PACKAGES: Readonly<Record<Program, string>> = {
  'config-sync': 'ringwatch-config-sync',
  broker: 'ringwatch-broker',
  gateway: 'ringwatch-visualization-gateway',
  agent: 'ringwatch-agent',
  backup: 'ringwatch',
};

/** The size after decompression. */
const TARBALL_BYTES_MAX = 1024 * 1024 * 1024;

export class Release {
  /** @param root the folder of the package `ringwatch`, or of a clone. */
  constructor(
    private readonly root: string,
    private readonly version: string,
  ) {}

  tarballOf(program: Program): string {
    return `${PACKAGES[program]}-${this.version}.tgz`;
  }

  /** @throws {Fault} `invalid_argument` if a tarball that the inventory needs is missing or corrupt. */
  readTarballs({ machines, backup, packages }: Inventory): Files {
    const programs: Program[] = machines.flatMap(({ apps }) => [...apps.keys()]);
    if (backup !== undefined) programs.push('backup');
    const names = [...new Set(programs)].map((program) => this.tarballOf(program));
    const missing = names.filter((name) => !existsSync(join(packages, name)));
    if (missing.length === 0) return new Map(names.map((name) => [name, readTarball(join(packages, name))]));
    const remedy = 'build them with "npm run package" in a clone, and copy them there or set "packages"';
    throw new Fault('invalid_argument', `cannot find ${missing.join(', ')} in ${packages}; ${remedy}`);
  }

  readScript(name: string): string {
    return readFileSync(join(this.root, 'libs/internal/operations/deployment/scripts', name), 'utf8');
  }

  /**
   * Adapts a program's units: it runs from its own package, and as its own user.
   * @param writable a folder outside the unit's state directory.
   */
  createUnits(program: Program, writable: string | undefined): Files {
    const name = `ringwatch-${program}`;
    const packaged = this.#readUnit(`${name}.service`);
    assert(/^User=/m.test(packaged), `the unit ${name} has no user`);
    const lines = writable === undefined ? [`User=${name}`] : [`User=${name}`, `ReadWritePaths=${writable}`];
    const service = packaged
      .replace(`env ringwatch ${program} `, `env ${PACKAGES[program]} `)
      .replace(/^User=.*$/m, () => lines.join('\n'));
    const units = new Map([[`systemd/${name}.service`, service]]);
    if (program === 'backup') units.set(`systemd/${name}.timer`, this.#readUnit(`${name}.timer`));
    return units;
  }

  #readUnit(name: string): string {
    return readFileSync(join(this.root, 'docker/systemd', name), 'utf8');
  }
}

/** A truncated download would otherwise fail only on a machine, in the middle of a push. */
function readTarball(path: string): Buffer {
  const bytes = readFileSync(path);
  try {
    gunzipSync(bytes, { maxOutputLength: TARBALL_BYTES_MAX });
  } catch (error) {
    const remedy = 'copy it again from the output of "npm run package"';
    throw new Fault(
      'invalid_argument',
      `cannot read the tarball ${path}: ${(error as Error).message}; ${remedy}`,
    );
  }
  return bytes;
}
