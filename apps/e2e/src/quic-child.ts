import { execFileSync } from 'node:child_process';

/** Returns the process id of the WebTransport server, which is a gateway's only child process. */
export function quicChildOf(gatewayPid: number): number {
  const listed = execFileSync('ps', ['-o', 'pid=', '--ppid', String(gatewayPid)], { encoding: 'utf8' });
  const children = listed.trim().split(/\s+/);
  if (children.length !== 1) throw new Error(`the gateway has ${children.length} children, expected 1`);
  return Number(children[0]);
}
