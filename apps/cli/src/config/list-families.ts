import { abbreviateList, type Family } from '@ringwatch/config-store';
import {
  Failure,
  idOf,
  REFILL_REMEDY,
  type ConfigApi,
  type DocumentId,
  type Listing,
} from '@ringwatch/operator-client';

export interface FamilyListings extends Listing {
  /** The families that were listed. */
  readonly families: readonly Family[];
  readonly warnings: readonly string[];
}

/** Dashboards have their own right and their own Consul prefix, which a role or a policy may lack. */
const DENIALS = ['right_missing', 'consul_filtered', 'consul_forbidden'];

/** Lists several families. Dashboards that cannot be read do not prevent listing the other families. */
export async function listFamilies(
  api: Pick<ConfigApi, 'list'>,
  wanted: readonly Family[],
): Promise<FamilyListings> {
  const warnings: string[] = [];
  const gaps: string[] = [];
  const list = async (family: Family): Promise<Listing | undefined> => {
    try {
      return await api.list(family);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (family !== 'dashboards') throw error;
      const message = `cannot read the family dashboards: ${error.message}`;
      if (DENIALS.includes(error.reason ?? '')) warnings.push(message);
      else gaps.push(message);
      return undefined;
    }
  };
  const listings = await Promise.all(wanted.map(list));
  return {
    families: wanted.filter((_, at) => listings[at] !== undefined),
    documents: listings.flatMap((listing) => listing?.documents ?? []),
    unreadable: [...listings.flatMap((listing) => listing?.unreadable ?? []), ...gaps],
    missing: listings.flatMap((listing) => listing?.missing ?? []),
    warnings,
  };
}

/** Returns a warning if the source of truth has lost documents that are still in force. */
export function describeMissing({ missing = [] }: { readonly missing?: readonly DocumentId[] }): string[] {
  if (missing.length === 0) return [];
  const names = abbreviateList(missing.map(idOf));
  return [`the source of truth has lost documents that are still in force (${names}); ${REFILL_REMEDY}`];
}
