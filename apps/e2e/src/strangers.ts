/** Broker certificates that no process of the cluster may accept. */
import { newAuthority } from '@ringwatch/testing';
import type { CertificateTexts } from '@ringwatch/tls';
import type { CertificateAuthority } from '@ringwatch/tls/authority';
import { vi } from 'vitest';

export type Stranger = 'another authority' | 'another cluster' | 'expired';

/** Each is named `name` and trusts `authority`, so that only its own certificate is invalid. */
export async function strangersOf(
  authority: CertificateAuthority,
  name: string,
): Promise<Readonly<Record<Stranger, CertificateTexts>>> {
  const applicant = { role: 'broker', name } as const;
  const foreign = await (await newAuthority(authority.cluster)).issue(applicant);
  const expired = await authority.issue(applicant, -0.01);
  // An external CA may sign for several clusters. The built-in CA cannot, so its cluster name is mocked.
  const cluster = vi.spyOn(authority, 'cluster', 'get').mockReturnValueOnce('other');
  const other = await authority.issue(applicant);
  cluster.mockRestore();
  return {
    'another authority': { ...foreign, ca: authority.certificate },
    'another cluster': other,
    expired,
  };
}
