/** On a terminal, a deletion needs the answer yes. The specs need util-linux's `script`. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { createFolder, Program } from '../program.suite.ts';
import { appMain } from '../system.ts';

const REMEDY = 'in a script, pass --yes';
const CTRL_D = '\u0004';
const COMMANDS = ['hosts delete web-1 --gateway', 'forget-host web-1 --broker'];

/** Runs the CLI under a pseudo-terminal, against a server that has the host and counts its deletions. */
async function runOnTerminal(command: string, wrap = (line: string) => line) {
  const counts = { deletions: 0 };
  const server = createServer((request, response) => {
    if (request.method === 'DELETE') counts.deletions++;
    response.setHeader('content-type', 'application/json').end('{"hostId":"web-1"}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { NODE: process.execPath, CLI: appMain('cli'), PATH: process.env['PATH'] };
  const line = wrap(`"$NODE" "$CLI" ${command} ${url}`);
  const args = ['--quiet', '--return', '--command', line, '/dev/null'];
  return { terminal: new Program('script', args, createFolder(), env), counts };
}

test.each(COMMANDS)('"%s" deletes nothing if the input is closed', async (command) => {
  const { terminal, counts } = await runOnTerminal(command);
  terminal.child.stdin.end();
  expect(await terminal.ended).toBe(1);
  expect(terminal.stdout).toContain(REMEDY);
  expect(counts.deletions).toBe(0);
});

test('a command in a background process group deletes nothing, and is not stopped', async () => {
  // `timeout` starts a process group, unless it replaces the shell.
  const inBackground = (line: string): string => `timeout --kill-after 1 60 ${line} || exit 1`;
  const { terminal, counts } = await runOnTerminal('hosts delete web-1 --gateway', inBackground);
  expect(await terminal.ended).toBe(1);
  expect(terminal.stdout).toContain(REMEDY);
  expect(counts.deletions).toBe(0);
});

test.each([
  { key: 'y', input: 'y\n', status: 0, deletions: 1 },
  { key: 'Enter', input: '\n', status: 1, deletions: 0 },
  { key: 'Ctrl-D', input: CTRL_D, status: 1, deletions: 0 },
])('the answer $key exits with $status', async ({ input, status, deletions }) => {
  const { terminal, counts } = await runOnTerminal('hosts delete web-1 --gateway');
  await terminal.waitFor(/\[y\/N\]/);
  expect(terminal.stdout).toMatch(/^system: http:\/\/127.0.0.1:\d+, from --gateway/m);
  terminal.child.stdin.write(input);
  expect(await terminal.ended).toBe(status);
  expect(counts.deletions).toBe(deletions);
});
