/** Runs the real apt against a mirror and an archive on loopback. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { unpackPackages } from './debian.mjs';

type Files = Readonly<Record<string, string | Buffer>>;

const CONTROL = 'Package: example\nVersion: 1.8.7\nArchitecture: all\nMaintainer: none\nDescription: none\n';
const POOL_FILE = 'pool/example_1.8.7_all.deb';

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-debian-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns the files of a release with one package, which holds the file `content`. */
function createRelease(): Files {
  const folder = createFolder();
  mkdirSync(join(folder, 'package/DEBIAN'), { recursive: true, mode: 0o755 });
  writeFileSync(join(folder, 'package/DEBIAN/control'), CONTROL);
  writeFileSync(join(folder, 'package/content'), 'unpacked');
  execFileSync('dpkg-deb', ['--build', 'package', 'example.deb'], { cwd: folder });
  const deb = readFileSync(join(folder, 'example.deb'));
  const index = `${CONTROL}Filename: ${POOL_FILE}\nSize: ${deb.length}\nSHA256: ${hash('sha256', deb)}\n`;
  const entry = ` ${hash('sha256', index)} ${index.length} main/binary-all/Packages`;
  const fields = 'Suite: bullseye\nDate: Sat, 14 Aug 2021 00:00:00 UTC\nArchitectures: all\nComponents: main';
  return {
    'dists/bullseye/Release': `${fields}\nSHA256:\n${entry}\n`,
    'dists/bullseye/main/binary-all/Packages': index,
    [POOL_FILE]: deb,
  };
}

async function serve(files: Files): Promise<{ url: string; requests: string[] }> {
  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    requests.push(url);
    const body = files[url.slice(1)];
    response.statusCode = body === undefined ? 404 : 200;
    response.end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

async function unpack(mirrorFiles: Files, archiveFiles: Files) {
  vi.stubEnv('no_proxy', '127.0.0.1');
  onTestFinished(() => void vi.unstubAllEnvs());
  const mirror = await serve(mirrorFiles);
  const archive = await serve(archiveFiles);
  const folder = createFolder();
  const sourcesFile = join(folder, 'debian.sources');
  writeFileSync(
    sourcesFile,
    `Types: deb\nURIs: ${mirror.url}\nSuites: sid\nComponents: main\nTrusted: yes\n`,
  );
  const root = join(folder, 'root');
  const folders = { state: join(folder, 'state'), archives: join(folder, 'archives'), root };
  const origins = { sourcesFile, archive: `deb [trusted=yes] ${archive.url} SUITE main` };
  const version: unknown = await unpackPackages('bullseye', ['example'], folders, origins);
  return { version, content: readFileSync(join(root, 'content'), 'utf8'), requests: archive.requests };
}

describe.skipIf(!existsSync('/usr/bin/apt-get'))("Debian's archive", () => {
  const UNPACKED = { version: '1.8.7', content: 'unpacked' };

  test('gets no request while the mirror has the release', async () => {
    const release = createRelease();
    expect(await unpack(release, release)).toEqual({ ...UNPACKED, requests: [] });
  });

  test('supplies a release that has left the mirror', async () => {
    expect(await unpack({}, createRelease())).toMatchObject(UNPACKED);
  });

  test('supplies a package that the mirror lists, but has deleted', async () => {
    const release = createRelease();
    const { [POOL_FILE]: _, ...indexes } = release;
    expect(await unpack(indexes, release)).toMatchObject(UNPACKED);
  });

  test('is named in the error if it lacks the release too', async () => {
    await expect(unpack({}, {})).rejects.toThrow("the mirror lacks bullseye, and in Debian's archive");
  });
});
