import { HostScope } from '@ringwatch/access';
import { encodeReadRequest } from '@ringwatch/remote-read';
import { describe, expect, test } from 'vitest';
import { Parameters } from '../parameters.ts';
import { ExportApi, type ExportResponse } from './export-api.ts';

describe.each(['read', 'federate'])('%s', (route) => {
  function respond(causes: readonly string[], url = ''): Promise<ExportResponse> {
    const missing = causes.map((cause) => ({ what: 'history', why: `it is ${cause}`, cause }));
    const completeness = { partial: true, missing, stalenessMs: 0 };
    const api = new ExportApi({
      run: async () => ({ pieces: [], json: () => null, warnings: [], infos: [], completeness }),
    });
    const { signal } = new AbortController();
    const given = { parameters: new Parameters(url), scope: HostScope.ALL, client: '', signal };
    if (route === 'federate') return api.federate('', given);
    return api.read(encodeReadRequest({ queries: [], responseType: 'chunks' }), given);
  }

  test.each(['lost', 'corrupt', 'unreachable', 'behind', 'unknown'])('fails if data is %s', async (cause) => {
    await expect(respond(['expired', cause])).rejects.toThrow(`the result is incomplete: it is ${cause}`);
  });

  test('names the gaps that the retention explains, or that the client accepts', async () => {
    expect((await respond(['expired', 'evicted'])).headers['ringwatch-gaps']).toBe('expired, evicted');
    expect((await respond(['lost'], '?partial_response=true')).headers['ringwatch-gaps']).toBe('lost');
  });
});

test('a read of chunks that falls back to samples has the headers of samples', async () => {
  const api = new ExportApi({
    run: async ({ allowsSampledFallback: isSampledFallback }) => ({
      pieces: [],
      json: () => null,
      warnings: [],
      infos: [],
      completeness: undefined,
      isSampledFallback,
    }),
  });
  const { signal } = new AbortController();
  const given = { parameters: new Parameters(''), scope: HostScope.ALL, client: '', signal };
  const request = encodeReadRequest({ queries: [], responseType: 'chunks', hasSampledFallback: true });
  expect((await api.read(request, given)).headers).toEqual({
    'content-type': 'application/x-protobuf',
    'content-encoding': 'snappy',
  });
});
