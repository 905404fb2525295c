/** The baseline query on Prometheus: one hour of one host, as JSON over HTTP. */
import { startPrometheus } from '../../../tools/services/index.mjs';
import { connectRemoteWrite } from './connections.ts';
import { METRICS, remoteWriteRequests, type ReportRequest } from './samples.ts';

const HOSTS = 100;
const HOUR = 3_600;
const STEP_SECONDS = 10;
const READS = 30;

/** @returns the median latency in milliseconds, or undefined if Prometheus is not installed. */
export async function hourInPrometheus(end: number): Promise<number | undefined> {
  const server = await startPrometheus();
  if (server.reason !== undefined) {
    console.error(`history: ${server.reason}`);
    return undefined;
  }
  const writer = connectRemoteWrite(server.url);
  const request = remoteWriteRequests(HOSTS)[0] as ReportRequest;
  for (let time = end - HOUR; time < end; time += STEP_SECONDS) {
    request.advance(time * 1_000);
    await writer.send(request);
  }
  const took: number[] = [];
  for (let host = 0; host < READS; host++) {
    const query = encodeURIComponent(`{host="bench-host-${host}"}[1h]`);
    const begunMs = performance.now();
    const answer = await fetch(`${server.url}/api/v1/query?query=${query}&time=${end}`);
    const { data } = (await answer.json()) as { data: { result: { values: unknown[] }[] } };
    took.push(performance.now() - begunMs);
    const samples = data.result.reduce((sum, { values }) => sum + values.length, 0);
    if (samples < (METRICS * (HOUR - STEP_SECONDS)) / STEP_SECONDS) throw new Error(`${samples} samples`);
  }
  writer.close();
  await server.stop();
  return took.sort((a, b) => a - b)[READS >> 1];
}
