/** Instant queries to a gateway's Prometheus API. */
export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value?: readonly [number, string];
  readonly values?: readonly (readonly [number, string])[];
}

export async function promql(gateway: string, query: string, init?: RequestInit): Promise<readonly Series[]> {
  const path = `/prometheus/api/v1/query?${new URLSearchParams({ query })}`;
  const response = await fetch(new URL(path, gateway), init);
  return ((await response.json()) as { data?: { result: Series[] } }).data?.result ?? [];
}
