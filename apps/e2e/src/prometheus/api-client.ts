/** Sends requests to a Prometheus HTTP API. */

export interface ApiRequest {
  /** Below `/api/v1/`. */
  readonly path: string;
  /** An array repeats its parameter. */
  readonly params?: Readonly<Record<string, string | number | readonly string[]>>;
  /** Default GET. A POST sends the parameters as a form. */
  readonly method?: 'GET' | 'POST';
}

export interface ApiResponse {
  readonly status: number;
  readonly contentType: string;
  readonly body: {
    readonly status?: string;
    readonly data?: unknown;
    readonly errorType?: string;
    readonly error?: string;
    readonly warnings?: readonly string[];
    readonly infos?: readonly string[];
  };
}

const IN_FLIGHT_MAX = 4;

export function formOf({ params = {} }: ApiRequest): URLSearchParams {
  return new URLSearchParams(
    Object.entries(params).flatMap(([name, values]) => [values].flat().map((value) => [name, String(value)])),
  );
}

export function describeRequest({ method = 'GET', path, params = {} }: ApiRequest): string {
  return `${method} ${path} ${JSON.stringify(params)}`;
}

/** @param url the base URL, without `/api/v1`. */
export async function send(url: string, request: ApiRequest): Promise<ApiResponse> {
  const [target, form] = [`${url}/api/v1/${request.path}`, formOf(request)];
  const response = await (request.method === 'POST'
    ? fetch(target, { method: 'POST', body: form })
    : fetch(`${target}?${form.toString()}`));
  const contentType = response.headers.get('content-type') ?? '';
  return { status: response.status, contentType, body: (await response.json()) as ApiResponse['body'] };
}

/** @returns the responses in the order of the requests. */
export async function sendAll(url: string, requests: readonly ApiRequest[]): Promise<ApiResponse[]> {
  const responses: ApiResponse[] = [];
  const queue = requests.entries();
  const drain = async (): Promise<void> => {
    for (const [i, request] of queue) responses[i] = await send(url, request);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT_MAX }, drain));
  return responses;
}
