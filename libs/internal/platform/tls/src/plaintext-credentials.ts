import { CallCredentials, ChannelCredentials, Metadata } from '@grpc/grpc-js';

type CreateConnector = ChannelCredentials['_createSecureConnector'];

/** Adds metadata to each call of a channel without TLS, which grpc-js's own credentials refuse to do. */
export class PlaintextCredentials extends ChannelCredentials {
  readonly #calls: CallCredentials;

  /** @param read returns the metadata of a call. Undefined values are left out. */
  constructor(read: () => Readonly<Record<string, string | undefined>>) {
    super();
    this.#calls = CallCredentials.createFromMetadataGenerator((_options, answer) => {
      const metadata = new Metadata();
      for (const [key, value] of Object.entries(read())) if (value !== undefined) metadata.set(key, value);
      answer(null, metadata);
    });
  }

  override _isSecure(): boolean {
    return false;
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(
    ...[target, options]: Parameters<CreateConnector>
  ): ReturnType<CreateConnector> {
    return ChannelCredentials.createInsecure()._createSecureConnector(target, options, this.#calls);
  }
}
