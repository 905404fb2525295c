/** Sends messages over SMTP, with one connection per message. */
import { Refusal, type MessageReceiver, type SendResult } from '@ringwatch/alerting';
import { tlsOptionsOf, type TlsSettings } from '@ringwatch/scrape';
import { emailContent, type EmailContent } from './email-content.ts';
import { Expansion, type MessageTemplates } from './message-templates.ts';
import { oneLine } from './message-text.ts';
import { redact, refuse } from './post-json.ts';

export const TLS_MODES = ['starttls', 'implicit', 'none'] as const;

export interface EmailSettings extends MessageTemplates {
  readonly host: string;
  readonly port: number;
  readonly tls: (typeof TLS_MODES)[number];
  readonly tlsConfig: TlsSettings;
  /** The name in the greeting. Default: the machine's, if it has a dot. */
  readonly hello: string | undefined;
  readonly from: string;
  readonly to: readonly string[];
  readonly login: { readonly user: string; readonly readPassword: () => Promise<string> } | undefined;
}

interface SmtpError extends Error {
  readonly code?: string;
  readonly command?: string;
  readonly response?: string;
  readonly responseCode?: number;
  readonly recipient?: string;
}

const REMEDIES: Readonly<Record<string, string>> = {
  EAUTH: 'check username and password_file',
  EENVELOPE: 'check from and to, and whether the server requires a login',
  ETLS: 'check the port and the field tls',
};
const TEXT_LENGTH_MAX = 12_000;
const REASON_LENGTH_MAX = 200;
/** A lower status is temporary. */
const PERMANENT_STATUS_MIN = 500;

export function emailSender(settings: EmailSettings): MessageReceiver['send'] {
  return async (message, signal) => {
    const expansion = new Expansion(message, TEXT_LENGTH_MAX);
    const result = await sendMail(settings, emailContent(message, expansion, settings), settings.to, signal);
    return { ...result, problem: result.problem ?? expansion.problem };
  };
}

async function sendMail(
  settings: EmailSettings,
  content: EmailContent,
  recipients: readonly string[],
  signal: AbortSignal,
): Promise<SendResult> {
  const { host, port, tls, hello, from, to, login } = settings;
  const { createTransport } = await import('nodemailer');
  const password = await login?.readPassword().catch(refuse);
  const tlsOptions = Object.entries(await tlsOptionsOf(settings.tlsConfig).catch(refuse));
  const transport = createTransport({
    host,
    port,
    name: hello,
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    tls: Object.fromEntries(tlsOptions.filter(([, value]) => value !== undefined)),
    auth: login && { user: login.user, pass: password },
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  const envelope = { from, to: [...recipients] };
  const mail = { from, to: [...to], envelope, headers: { 'Auto-Submitted': 'auto-generated' }, ...content };
  try {
    const sent = (await transport.sendMail({ ...mail, signal })) as { rejectedErrors?: SmtpError[] };
    const { rejectedErrors: refused = [] } = sent;
    if (refused[0] === undefined) return {};
    const reason = reasonOf(refused[0], password);
    const problem = `the mail server refused ${refused.length} of the recipients: ${reason}`;
    const deferred = refused.flatMap(({ responseCode = 0, recipient = [] }) =>
      responseCode < PERMANENT_STATUS_MIN ? recipient : [],
    );
    if (deferred.length === 0) return { problem };
    return { problem, retry: (end) => sendMail(settings, content, deferred, end) };
  } catch (error) {
    throw toDeliveryError(error as SmtpError, password);
  } finally {
    transport.close();
  }
}

function toDeliveryError(error: SmtpError, password: string | undefined): Error {
  const { code = '', command = '', response, responseCode = 0, message } = error;
  if (response === undefined) {
    if (message.includes('wrong version number'))
      return new Refusal(`the mail server does not start with TLS; ${REMEDIES['ETLS']}`);
    const isUnsent = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|certificate/.test(message);
    return new (isUnsent ? Refusal : Error)(`the SMTP connection failed: ${message}`);
  }
  // The response to a login may repeat the credentials in any encoding.
  const reason = code === 'EAUTH' ? `status ${responseCode}` : reasonOf(error, password);
  const remedy = code in REMEDIES ? `; ${REMEDIES[code]}` : '';
  const isPermanent = responseCode >= PERMANENT_STATUS_MIN;
  return new Refusal(`the mail server refused ${command} with ${reason}${remedy}`, { isPermanent });
}

function reasonOf({ response = '' }: SmtpError, password: string | undefined): string {
  return `status ${oneLine(redact(response, [password]), REASON_LENGTH_MAX)}`;
}
