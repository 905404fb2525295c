/** The URL parameters of the Configuration view. */

export interface ConfigurationParams {
  /** Empty selects the first family that has documents. */
  readonly family: string;
  readonly find: string;
  /** Starts at 1. */
  readonly tablePage: number;
  /** The key of the document whose history is open. Empty for none. */
  readonly document: string;
}

export function parseConfigurationParams(query: URLSearchParams): ConfigurationParams {
  const page = Number(query.get('page'));
  return {
    family: query.get('family') ?? '',
    find: query.get('find') ?? '',
    tablePage: Number.isSafeInteger(page) && page > 1 ? page : 1,
    document: query.get('document') ?? '',
  };
}

export function configurationQueryOf(params: ConfigurationParams): URLSearchParams {
  const { family, find, tablePage, document } = params;
  const entries = Object.entries({ family, find, page: tablePage > 1 ? String(tablePage) : '', document });
  return new URLSearchParams(entries.filter(([, value]) => value !== ''));
}
