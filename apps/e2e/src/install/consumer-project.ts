/** An empty TypeScript project outside the checkout, which installs ringwatch's libraries. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../system.ts';
import { UserFolder } from './installed-package.ts';

const HEADER = `import { deepStrictEqual } from 'node:assert';
const checkClaim = (actual: unknown, claimed: unknown): void => deepStrictEqual(actual, claimed);
`;
const COMPILER_OPTIONS = {
  module: 'nodenext',
  target: 'es2023',
  lib: ['es2023'],
  strict: true,
  skipLibCheck: false,
  types: ['node'],
  typeRoots: [join(ROOT, 'node_modules/@types')],
};

export class ConsumerProject extends UserFolder {
  /** npm sends requests for ringwatch packages to `registryUrl`. */
  constructor(registryUrl: string) {
    super(mkdtempSync(join(tmpdir(), 'ringwatch-consumer-')));
    writeFileSync(join(this.path, 'package.json'), '{ "type": "module" }');
    writeFileSync(join(this.path, '.npmrc'), `@ringwatch:registry=${registryUrl}\nprefer-offline=true\n`);
  }

  /** Runs a shell command. The error of a failed command has all output, because tsc reports on stdout. */
  async runShell(command: string): Promise<void> {
    await this.run('sh', '-c', `${command} >&2`);
  }

  /** Type-checks TypeScript programs and runs them in order. @returns the output of each program. */
  async runPrograms(sources: readonly string[]): Promise<string[]> {
    for (const [i, source] of sources.entries())
      writeFileSync(join(this.path, `program-${i}.ts`), HEADER + source);
    writeFileSync(join(this.path, 'tsconfig.json'), JSON.stringify({ compilerOptions: COMPILER_OPTIONS }));
    await this.runShell(`"${process.execPath}" "${join(ROOT, 'node_modules/.bin/tsc')}"`);
    const outputs: string[] = [];
    for (const i of sources.keys()) {
      const output = await this.run('node', `program-${i}.js`);
      outputs.push(output.trim());
    }
    return outputs;
  }
}
