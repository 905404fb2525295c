/** Sends messages over SMTP, with one connection per message. */
import type { MessageReceiver } from '@ringwatch/alerting/internal';
import { emailContent } from './email-content.ts';

export const TLS_MODES = ['starttls', 'implicit', 'none'] as const;

export interface EmailSettings {
  readonly host: string;
  readonly port: number;
  readonly tls: (typeof TLS_MODES)[number];
  readonly from: string;
  readonly to: readonly string[];
  readonly login: { readonly user: string; readonly readPassword: () => Promise<string> } | undefined;
}

interface SmtpError extends Error {
  readonly code?: string;
  readonly command?: string;
  readonly response?: string;
  readonly responseCode?: number;
}

const REMEDIES: Readonly<Record<string, string>> = {
  EAUTH: 'check username and password_file',
  EENVELOPE: 'check from and to, and whether the server requires a login',
  ETLS: 'check the port and the field tls',
};

export function emailSender({ host, port, tls, from, to, login }: EmailSettings): MessageReceiver['send'] {
  return async (message, signal) => {
    const { createTransport } = await import('nodemailer');
    const transport = createTransport({
      host,
      port,
      secure: tls === 'implicit',
      requireTLS: tls === 'starttls',
      ignoreTLS: tls === 'none',
      auth: login && { user: login.user, pass: await login.readPassword() },
      disableFileAccess: true,
      disableUrlAccess: true,
    });
    const mail = {
      from,
      to: [...to],
      headers: { 'Auto-Submitted': 'auto-generated' },
      ...emailContent(message),
    };
    try {
      const { rejected } = await transport.sendMail({ ...mail, signal });
      if (rejected.length === 0) return undefined;
      return `the mail server refused ${rejected.length} of the recipients; check the field to`;
    } catch (error) {
      throw new Error(describeError(error as SmtpError), { cause: error });
    } finally {
      transport.close();
    }
  };
}

/** Omits the server's own text, which may repeat the credentials. */
function describeError({ code = '', command = '', response, responseCode, message }: SmtpError): string {
  if (response === undefined) {
    if (message.includes('wrong version number'))
      return `the mail server does not start with TLS; ${REMEDIES['ETLS']}`;
    return `the SMTP connection failed: ${message}`;
  }
  const problem = `the mail server refused ${command} with status ${responseCode ?? 'unknown'}`;
  return code in REMEDIES ? `${problem}; ${REMEDIES[code]}` : problem;
}
