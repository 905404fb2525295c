/**
 * Remote read and federation. Neither format can carry a warning, so a result with a gap is an error, unless
 * the retention explains the gap or the client accepts it.
 */
import type { QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { causeOfGap, isRetentionGap } from '@ringwatch/metrics';
import { CHUNKED_TYPE, decodeReadRequest, PROTOBUF_TYPE, type ReadQuery } from '@ringwatch/remote-read';
import type { PrometheusApi, UncachedRequest } from './prometheus-api.ts';

type Headers = Readonly<Record<string, string>>;

export interface ExportResponse {
  readonly headers: Headers;
  readonly body: readonly Buffer[];
}

const EXPOSITION_TYPE = 'text/plain; version=0.0.4';
const READ_HEADERS = {
  chunks: { 'content-type': CHUNKED_TYPE },
  samples: { 'content-type': PROTOBUF_TYPE, 'content-encoding': 'snappy' },
};
const LOGGED_CHARACTERS_MAX = 4_096;

/** Each method throws a `Fault` if the request is invalid, fails, or has an incomplete result. */
export class ExportApi {
  constructor(private readonly api: Pick<PrometheusApi, 'run'>) {}

  async read(readRequest: Buffer, given: UncachedRequest): Promise<ExportResponse> {
    const { queries, responseType } = decodeReadRequest(readRequest);
    const [first] = queries;
    const request = {
      kind: 'remote_read',
      readRequest,
      allowsSampledFallback: true,
      ...(first && describeForLog(first)),
    };
    return this.#run(request, given, READ_HEADERS[responseType]);
  }

  /** @param accept the header in which a scraper states whether it can parse quoted names. */
  federate(accept: string, given: UncachedRequest): Promise<ExportResponse> {
    const escaping = /;\s*escaping="?allow-utf-8/i.test(accept) ? 'allow-utf-8' : 'underscores';
    const request = { kind: 'federate', selectors: given.parameters.all('match[]'), name: escaping };
    const type = `${EXPOSITION_TYPE}; charset=utf-8; escaping=${escaping}`;
    return this.#run(request, given, { 'content-type': type, vary: 'accept' });
  }

  async #run(
    request: Partial<QueryRequest>,
    given: UncachedRequest,
    preferred: Headers,
  ): Promise<ExportResponse> {
    const acceptsPartial = given.parameters.flag('partial_response');
    const { pieces: body, completeness, isSampledFallback } = await this.api.run(request, given);
    const headers = isSampledFallback ? READ_HEADERS.samples : preferred;
    const gaps = completeness?.missing ?? [];
    if (gaps.length === 0) return { headers, body };
    const failure = gaps.find((gap) => !isRetentionGap(gap));
    if (failure !== undefined && !acceptsPartial) {
      const remedy = 'retry, or add partial_response=true to the URL to accept missing data';
      throw new Fault('unavailable', `the result is incomplete: ${failure.why}; ${remedy}`, {
        reason: 'result_incomplete',
      });
    }
    const causes = new Set(gaps.map((gap) => causeOfGap(gap) ?? 'unavailable'));
    return { headers: { ...headers, 'ringwatch-gaps': [...causes].join(', ') }, body };
  }
}

/** The fields that the brokers' slow-query log shows. */
function describeForLog({ matchers, startMs, endMs }: ReadQuery): Partial<QueryRequest> {
  const texts = matchers.map(({ name, type, value }) => name + type + JSON.stringify(value));
  return { expression: `{${texts.join(',')}}`.slice(0, LOGGED_CHARACTERS_MAX), startMs, endMs };
}
