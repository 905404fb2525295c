import { expect, test } from 'vitest';

async function readBundling(app: string) {
  const url = new URL(`../../${app}/rolldown.config.ts`, import.meta.url);
  const { input, external } = (await import(url.href)).default;
  // `join` is a program of the agent's package, which no process starts.
  const { main: _main, app: _app, join: _join, ...workers } = input;
  return { workers, isExternal: external as (name: string) => boolean };
}

test('the bundle has the workers and the optional packages of every app', async () => {
  const single = await readBundling('single');
  const apps = await Promise.all(
    ['broker', 'config-sync', 'visualization-gateway', 'agent'].map(readBundling),
  );
  expect(single.workers).toEqual(Object.assign({}, ...apps.map(({ workers }) => workers)));
  expect(single.isExternal('@fastify/static')).toBe(false);
});
