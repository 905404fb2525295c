/** Changes an inventory and the access rules at random, interrupts runs, and checks each completed run. */
import { X509Certificate } from 'node:crypto';
import { hashSecret, parseToken, readAccess, type AccessDocument } from '@ringwatch/access';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { checkCertificates } from '@ringwatch/tls';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import * as deployment from './index.ts';
import { Workstation } from './workstation.suite.ts';

const STEPS = 8;
const PLANTED_BUG_SEEDS = 12;
const ACCESS = 'secrets/access.json';
/** Certificates and access rules change, and the other paths exist only while a run is incomplete. */
const REPLACEABLE = /certificates|access\.json|\.pending$|\.next\b/;

interface ModelMachine {
  readonly address: string;
  readonly apps: readonly string[];
}

class Interruption extends Error {}

class Model {
  readonly #random: SeededRandom;
  readonly #machines = new Map<string, ModelMachine>();
  /** The secrets that have existed, by path. */
  readonly #secrets = new Map<string, string>();
  /** The roles that the operator has added, each with a token of the same id. */
  readonly #ownIds: string[] = [];
  #hasBackends = false;
  #addressCount = 1;

  constructor(
    seed: number,
    private readonly workstation: Workstation,
  ) {
    this.#random = new SeededRandom(seed);
    this.#machines.set('m0', { address: '10.0.0.1', apps: ['broker', 'gateway', 'config-sync'] });
  }

  async step(): Promise<void> {
    this.#changeInventory();
    // The first changes of a run are those of its secrets, so most interruptions come early.
    while (this.#pick(3) > 0) await this.#deployUntil(this.#pick(this.#pick(2) === 0 ? 3 : 24));
    await this.workstation.deploy(this.#formatInventory());
    this.#checkSecretsStay();
    this.#checkAccess();
    this.#checkMachines();
    const changes: string[] = [];
    await this.workstation.deploy(this.#formatInventory(), (path) => changes.push(path));
    expect(changes).toEqual([]);
    if (this.#pick(2) === 0) this.#addOwnToken();
  }

  #pick(bound: number): number {
    return randomBelow(this.#random, bound);
  }

  #changeInventory(): void {
    const name = `m${this.#pick(4)}`;
    const action = this.#pick(5);
    this.#addressCount++;
    const address = this.#pick(2) === 0 ? `10.0.0.${this.#addressCount}` : `fd00::${this.#addressCount}`;
    const chosen = [['broker'], ['gateway', 'agent'], ['broker', 'gateway']][this.#pick(3)] as string[];
    const apps = name === 'm0' ? (this.#machines.get(name) as ModelMachine).apps : chosen;
    if (action === 0) this.#hasBackends = !this.#hasBackends;
    else if (action === 1 && name !== 'm0') this.#machines.delete(name);
    else this.#machines.set(name, { address, apps });
  }

  #formatInventory(): string {
    const backends = { redis: { url: 'redis://r:6379' }, consul: { url: 'http://c:8500' } };
    const machines = Object.fromEntries(this.#machines);
    return JSON.stringify({ cluster: 'prod', machines, ...(this.#hasBackends && backends) });
  }

  async #deployUntil(changeCount: number): Promise<void> {
    let left = changeCount;
    const onChange = (): void => {
      left--;
      if (left < 0) throw new Interruption();
    };
    await this.workstation.deploy(this.#formatInventory(), onChange).catch((error: unknown) => {
      if (!(error instanceof Interruption)) throw error;
    });
    this.#checkSecretsStay();
  }

  #addOwnToken(): void {
    const rules = this.#readRules();
    const id = String(this.#ownIds.length).padStart(12, 'a');
    const token = { name: id, role: id, hash: '0'.repeat(64) };
    const changed = {
      ...rules,
      roles: { ...rules.roles, [id]: ['read'] },
      tokens: { ...rules.tokens, [id]: token },
    };
    this.workstation.write(`deployment/${ACCESS}`, JSON.stringify(changed));
    this.#ownIds.push(id);
  }

  #readRules(): AccessDocument {
    return readAccess(this.workstation.read(ACCESS));
  }

  #checkSecretsStay(): void {
    const files = this.workstation.readAll('secrets');
    expect(Object.fromEntries(files)).toMatchObject(Object.fromEntries(this.#secrets));
    for (const [path, text] of files) if (!REPLACEABLE.test(path)) this.#secrets.set(path, text);
  }

  /** The rules have exactly the operator's tokens, and those whose files exist. */
  #checkAccess(): void {
    const { tokens, roles } = this.#readRules();
    const files = [...this.workstation.readAll('secrets/tokens')].filter(([path]) => path.endsWith('.token'));
    for (const [, text] of files) {
      const { id = '', secret = '' } = parseToken(text.trim()) ?? {};
      expect(tokens[id]?.hash, 'token hash').toBe(hashSecret(secret).toString('hex'));
    }
    expect(Object.keys(roles)).toEqual(expect.arrayContaining(this.#ownIds));
    expect(Object.keys(tokens)).toHaveLength(files.length + this.#ownIds.length);
  }

  #checkMachines(): void {
    const paths = [...this.workstation.readAll('machines').keys()];
    const wanted = [...this.#machines].flatMap(([name, { apps }]) =>
      apps.map((app) => `machines/${name}/${app}`),
    );
    expect(paths.filter((path) => path.endsWith('.yaml'))).toEqual(
      wanted.map((path) => `${path}.yaml`).sort(),
    );
    expect(paths.some((path) => path.endsWith('redis.password'))).toBe(this.#hasBackends);
    for (const [name, { address, apps }] of this.#machines)
      for (const app of apps) this.#checkProcess(`machines/${name}/${app}`, address);
  }

  #checkProcess(folder: string, address: string): void {
    const read = (file: string): string => this.workstation.read(folder + file);
    const texts = { ca: read('/ca.pem'), certificate: read('/certificate.pem'), key: read('/key.pem') };
    expect(checkCertificates(texts, Date.now()).member.cluster).toBe('prod');
    const brokers = [...this.#machines.values()].filter(({ apps }) => apps.includes('broker'));
    const listed = read('.yaml').match(/:710[23]"/g) ?? [];
    expect(listed).toHaveLength(folder.endsWith('broker') ? brokers.length - 1 : brokers.length);
    if (folder.endsWith('agent')) return;
    expect(new X509Certificate(texts.certificate).checkIP(address), 'certified address').toBe(address);
    expect(read('/access.json')).toBe(this.workstation.read(ACCESS));
  }
}

async function runModel(library: typeof deployment, seed: number): Promise<void> {
  const model = new Model(seed, new Workstation(library));
  for (let step = 0; step < STEPS; step++) await model.step();
}

test.each(seedList('DEPLOYMENT_SEEDS', { quick: 1, full: 40 }))(
  'changed inventories and interrupted runs lose nothing, with seed %i',
  (seed) => expect(runModel(deployment, seed)).resolves.toBeUndefined(),
);

test.each<[string, [string, string, string], string]>([
  [
    'keeps the certificate of a changed address',
    ['secrets/certificates.ts', '&& hasAddresses', ''],
    'certified address',
  ],
  [
    'saves a token before its rule',
    ['secrets/tokens.ts', '${tokenFileOf(name)}.pending', '${tokenFileOf(name)}'],
    'token hash',
  ],
  [
    "drops the operator's roles",
    ['secrets/tokens.ts', '{ ...rules.roles, [role]', '{ ...ROLES, [role]'],
    'must name a valid role',
  ],
])('the model finds a generator that %s', { tags: ['full'] }, async (_, bug, violation) => {
  const library = await importWithBug<typeof deployment>(new URL('.', import.meta.url), bug);
  const runSeeds = async (): Promise<void> => {
    for (let seed = 1; seed <= PLANTED_BUG_SEEDS; seed++) await runModel(library, seed);
  };
  await expect(runSeeds()).rejects.toThrow(violation);
});
