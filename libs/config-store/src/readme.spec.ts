import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';

/** `typecheck` compiles `testdata/readme-example.ts` under strict. */
const ROOM = fileURLToPath(new URL('..', import.meta.url));
const example = readFileSync(new URL('../testdata/readme-example.ts', import.meta.url), 'utf8');

test('the compiled example equals the one in the README', () => {
  const readme = readFileSync(join(ROOM, 'README.md'), 'utf8');
  expect(/```ts\n([\s\S]*?)```/.exec(readme)?.[1]).toBe(example);
});

test("the README's consumer is the compiled one, and has at most 20 lines", () => {
  const consumer = readFileSync(join(ROOM, 'testdata/readme-consumer.ts'), 'utf8');
  expect(readFileSync(join(ROOM, 'README.md'), 'utf8')).toContain(`\`\`\`ts\n${consumer}\`\`\``);
  expect(consumer.trimEnd().split('\n').length).toBeLessThanOrEqual(20);
});

test('the example runs as printed and exits', async () => {
  mkdirSync(join(ROOM, 'test-results'), { recursive: true });
  const folder = mkdtempSync(join(ROOM, 'test-results', 'readme-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'example.ts');
  writeFileSync(path, example.replace("'data/kv'", JSON.stringify(join(folder, 'kv'))));
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => log.mockRestore());
  await import(path);
  expect(log.mock.calls).toEqual([[500]]);
});
