import { expect, test } from 'vitest';
import { Problem } from './rest.ts';
import { deleteDocument, writeDocument, type StoredDocument } from './retried-write.ts';

const problem = (status: number): Problem => new Problem(status, `HTTP ${status}`, '', undefined);

/** One document with conditional writes. */
class Gateway {
  readonly #path = crypto.randomUUID();
  writes = 0;
  losesResponse = false;

  constructor(public stored?: StoredDocument) {}

  read = (): Promise<StoredDocument> =>
    this.stored === undefined ? Promise.reject(problem(404)) : Promise.resolve(this.stored);

  save(value: object, version: string | null): Promise<string | null> {
    const write = (base: string | null): Promise<string> => {
      if (base !== (this.stored?.version ?? null)) return Promise.reject(problem(409));
      const next = `v${++this.writes}`;
      this.stored = { version: next, value: Object.fromEntries(Object.entries(value).reverse()) };
      return this.losesResponse ? Promise.reject(problem(0)) : Promise.resolve(next);
    };
    return writeDocument({ path: this.#path, value, version, write, read: this.read });
  }
}

async function loseResponse(version: string | null): Promise<Gateway> {
  const gateway = new Gateway(version === null ? undefined : { version, value: {} });
  gateway.losesResponse = true;
  await expect(gateway.save({ a: 1, b: 2 }, version)).rejects.toMatchObject({ status: 0 });
  gateway.losesResponse = false;
  return gateway;
}

test.each([null, 'v0'])('a retry on the version %s succeeds without a second write', async (version) => {
  const gateway = await loseResponse(version);
  expect(await gateway.save({ a: 1, b: 2 }, version)).toBe('v1');
  expect(gateway.writes).toBe(1);
});

test.each([null, 'v0'])('a changed retry on the version %s replaces the own write', async (version) => {
  const gateway = await loseResponse(version);
  expect(await gateway.save({ a: 3 }, version)).toBe('v2');
  expect(gateway.stored?.value).toEqual({ a: 3 });
});

test.each([null, 'v0'])("a retry on the version %s conflicts with another user's write", async (version) => {
  const gateway = await loseResponse(version);
  gateway.stored = { version: 'other', value: { a: 4 } };
  await expect(gateway.save({ a: 1, b: 2 }, version)).rejects.toMatchObject({ status: 409 });
});

test('a first creation conflicts with an equal document', async () => {
  const gateway = new Gateway({ version: 'other', value: { a: 1 } });
  await expect(gateway.save({ a: 1 }, null)).rejects.toMatchObject({ status: 409 });
});

test('a deletion conflicts only while the document exists', async () => {
  const conflict = (): Promise<never> => Promise.reject(problem(409));
  await expect(deleteDocument(conflict, new Gateway().read)).resolves.toBeUndefined();
  const { read } = new Gateway({ version: 'other', value: {} });
  await expect(deleteDocument(conflict, read)).rejects.toMatchObject({ status: 409 });
});
