import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { CheckedField } from '../format/checked-field.tsx';
import type { Setup } from './add-api.ts';
import {
  checkSnippet,
  checkUrlOf,
  refuseCheckUrl,
  refuseStatuses,
  refuseText,
  type CheckFields,
} from './file-snippets.ts';
import { NewTargets } from './new-targets.tsx';
import { Snippet } from './snippet.tsx';

const EXAMPLE_URL = 'https://example.com';

export function CheckSection({ setup: { launcher } }: { readonly setup: Setup }): JSX.Element {
  const [given, setGiven] = useState<CheckFields>({ url: '', status: '', contains: '', caFile: '' });
  const url = checkUrlOf(given.url.trim() || EXAMPLE_URL);
  const isHttp = /^http/i.test(url);
  const hasTls = /^(?:https|tls):/i.test(url);
  const fields = {
    url,
    status: isHttp ? given.status : '',
    contains: isHttp ? given.contains : '',
    caFile: hasTls ? given.caFile : '',
  };
  const refusals = {
    url: refuseCheckUrl(url),
    status: refuseStatuses(fields.status),
    contains: refuseText(fields.contains),
    caFile: refuseText(fields.caFile),
  };
  const field = (name: keyof CheckFields, title: string, placeholder: string): JSX.Element => (
    <CheckedField
      title={title}
      placeholder={placeholder}
      text={given[name]}
      refusal={refusals[name]}
      onChange={(text) => setGiven({ ...given, [name]: text })}
    />
  );
  const text = Object.values(refusals).some(Boolean) ? undefined : checkSnippet(fields);
  return (
    <>
      <section class="card">
        <h2>Check a web server, a port or a certificate</h2>
        <p>
          An agent can request a URL. It can also connect to <code>tcp://HOST:PORT</code>, or verify the
          certificate of <code>tls://HOST:PORT</code>. Failures and expiring certificates raise alerts.
        </p>
        <div class="toolbar add-fields">
          {field('url', 'URL or address', EXAMPLE_URL)}
          {isHttp && field('status', 'Expected status', '200 to 299')}
          {isHttp && field('contains', 'Expected text', 'optional')}
          {hasTls && field('caFile', 'File of a private CA', 'optional')}
        </div>
        {launcher === null ? (
          <p>
            Append this to a file that an agent reads with <code>--scrape-file</code>.
          </p>
        ) : (
          <p>
            Append this to the targets file on the server. Its agent runs the check, and needs no restart.
          </p>
        )}
        <Snippet title={launcher?.targetsFile ?? 'targets.yml'} text={text} />
      </section>
      <NewTargets noun="check" />
    </>
  );
}
