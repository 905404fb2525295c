/** A CommonJS project with Nest and Jest. It has Nest 11, because Nest 12 has no CommonJS build. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConsumerProject } from './consumer-project.ts';

const MANIFEST = {
  devDependencies: {
    '@nestjs/common': '11.2.14',
    '@nestjs/config': '4.0.4',
    '@nestjs/core': '11.2.14',
    '@types/node': '26.6.13',
    ioredis: '6.0.0',
    jest: '30.5.2',
    'ts-jest': '29.4.15',
    typescript: '5.9.3',
  },
  jest: { preset: 'ts-jest', testTimeout: 120_000 },
};
const COMPILER_OPTIONS = {
  module: 'commonjs',
  target: 'es2023',
  strict: true,
  esModuleInterop: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  types: ['node'],
};
const IMPORT = /^import [^;]*;/gm;

export class JestProject extends ConsumerProject {
  constructor(registryUrl: string) {
    super(registryUrl);
    writeFileSync(join(this.path, 'package.json'), JSON.stringify(MANIFEST));
    writeFileSync(join(this.path, 'tsconfig.json'), JSON.stringify({ compilerOptions: COMPILER_OPTIONS }));
  }

  /** Type-checks TypeScript programs, and runs each as a Jest test. @returns the number of passed tests. */
  async runAsTests(sources: readonly string[]): Promise<number> {
    for (const [i, source] of sources.entries())
      writeFileSync(join(this.path, `program-${i}.spec.ts`), wrapInTest(source));
    await this.runShell('node_modules/.bin/tsc --noEmit');
    const report = await this.run('node_modules/.bin/jest', '--runInBand', '--silent', '--json');
    return (JSON.parse(report) as { numPassedTests: number }).numPassedTests;
  }
}

function wrapInTest(source: string): string {
  return `import { expect, test } from '@jest/globals';
${source.match(IMPORT)?.join('\n') ?? ''}
const checkClaim = (actual: unknown, claimed: unknown): void => expect(actual).toEqual(claimed);
test('the program runs', async () => {
${source.replace(IMPORT, '').replace(/^export /gm, '')}
});`;
}
