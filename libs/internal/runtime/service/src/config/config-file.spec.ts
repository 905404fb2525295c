import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { commonFields, consulTokenFields, urlsField } from './common-fields.ts';
import { configFileFields, readConfigFile } from './config-file.ts';
import { parseConfig } from './load-config.ts';

const schema = z.object({
  ...configFileFields(),
  ...commonFields({ httpPort: 7000 }),
  ...consulTokenFields(),
  consulUrl: urlsField(['http'], 'Consul'),
  label: z.array(z.string()).default([]).meta({ fileForm: 'mapping' }),
});
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-config-file-'));
const path = join(folder, 'app.yaml');
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns the configuration, or the error text. */
async function load(content: string | Buffer, argv = ['--config', path], env = {}): Promise<unknown> {
  writeFileSync(path, content);
  const outcome = parseConfig({
    name: 'app',
    schema,
    argv,
    env,
    file: await readConfigFile(schema, argv, env),
  });
  return outcome.kind === 'config' ? outcome.config : outcome.text;
}

describe('a configuration file', () => {
  it('ranks below flags and variables, and above defaults', async () => {
    const env = { RINGWATCH_CONFIG: path, RINGWATCH_HTTP_PORT: '2', RINGWATCH_LISTEN: 'variable' };
    const config = await load('http-port: 3\nlisten: file\nlog-level: warn', ['--http-port', '1'], env);
    expect(config).toMatchObject({ httpPort: 1, listen: 'variable', logLevel: 'warn', https: false });
  });

  it.each([
    ['consul-token: 007', { consulToken: '007' }],
    ['http-port: "80"\nhttps: Yes\ninsecure: off', { httpPort: 80, https: true, insecure: false }],
    ['trusted-proxies:\n- 10.0.0.1\n- 10.0.0.2', { trustedProxies: ['10.0.0.1', '10.0.0.2'] }],
    ['trusted-proxies: 10.0.0.1, 10.0.0.2', { trustedProxies: ['10.0.0.1', '10.0.0.2'] }],
    ['label:\n  rack: 1.10\n  env: a,b', { label: ['rack=1.10', 'env=a,b'] }],
    ['consul-url: [http://a, http://b]', { consulUrl: 'http://a,http://b' }],
    ['access: &a x\ncertificates: *a\nlabel:\nhttp-port: null', { certificates: 'x', httpPort: 7000 }],
    ['consul-token: |\n  abc\n', { consulToken: 'abc' }],
    ['{"http-port": 1}', { httpPort: 1 }],
    ['# only a comment\n', { httpPort: 7000 }],
  ])('reads %j', async (text, expected) => {
    expect(await load(text)).toMatchObject(expected);
  });

  it('reads byte order marks, UTF-16 and every line ending', async () => {
    const text = '---\r\n# café\r\nlisten: a \rhttp-port: 1\r\n---\r\n';
    const utf16 = (): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');
    for (const content of [`\ufeff${text}`, utf16(), utf16().swap16()])
      expect(await load(content)).toMatchObject({ listen: 'a', httpPort: 1 });
  });

  it.each(['http-prot', 'httpPort', 'http_port', '--http-port', 'RINGWATCH_HTTP_PORT', 'port'])(
    'rejects the key %s and suggests the nearest key',
    async (key) => {
      const message = `${path}:2: unknown key "${key}"; did you mean "http-port"?`;
      expect(await load(`https: true\n${key}: 1`)).toContain(message);
    },
  );

  it.each([
    ['\nhttp-port: 70000', ':2: http-port: Too big'],
    ['listen: a\nlisten: b', ':2: listen: already set in line 1'],
    ['access:', ':1: access: no value'],
    ['listen: [a]', ':1: listen: expected a single value'],
    ['trusted-proxies: {a: b}', ':1: trusted-proxies: expected a list'],
    ['listen: a\n  b', ':1: listen: the value continues on the next line'],
    ['listen: “a”', ':1: listen: the value starts with a typographic quote'],
    ['l\0i\0s\0t\0e\0n\0:\0 \0a\0', ':1: invalid YAML: found a NUL character; save the file as UTF-8'],
    ['label:\n\t- a', ':2: invalid YAML: indent with spaces'],
    ['listen: a\n---\nlisten: b', ':3: a second YAML document'],
    ['config: other.yaml', ':1: a configuration file cannot include another'],
    ['label: &a [*a]', ':1: label: an item must be a single value'],
  ])('names the file and line of the error in %j', async (text, message) => {
    expect(await load(text)).toContain(path + message);
  });

  it('reports a missing, oversized, deeply nested or wrongly encoded file', async () => {
    expect(await load('', ['--config', `${path}.gone`])).toContain('.gone: the file does not exist');
    expect(await load('', ['--config', folder])).toContain('it is a directory');
    expect(await load('#'.repeat(300_000))).toContain('limit of 262144 bytes');
    expect(await load(`label: ${'['.repeat(20_000)}`)).toContain('invalid YAML');
    expect(await load(Buffer.from('\nlisten: é', 'latin1'))).toContain(
      `${path}: it is not valid UTF-8; save it as UTF-8`,
    );
  });

  it('never prints a value, however its line is mistyped', async () => {
    const noise = fc.string({ unit: fc.constantFrom(...'*!&"\'\\[]{}|>@%#:, '.split('')), maxLength: 3 });
    const key = fc.constantFrom('consul-token', 'consul-tokn', 'consul-url', 'http-port');
    const separator = fc.constantFrom(': ', ':', '=', ' ', ':\n  ');
    await fc.assert(
      fc.property(key, separator, noise, noise, async (...[name, colon, before, after]) => {
        expect(await load(`${name}${colon}${before}hunter2${after}\nhttps: maybe`)).not.toContain('hunter2');
      }),
      { numRuns: caseCount(1_000), seed: 1 },
    );
  }, 60_000);
});
