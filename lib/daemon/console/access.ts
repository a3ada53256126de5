import type { IncomingHttpHeaders } from "node:http";
import type { ReadTokenReply, Role } from "../../api/observability";
import { isTokenOf, newReadToken, readTokenEndMs, type TokenSeal } from "../../api/token";
import { hostPort } from "../../cluster/host";
import type { ClusterSpec } from "../../cluster/spec";
import { Conflict } from "../../util/errors";
import { bearerToken } from "../api/auth";
import type { DaemonConfig } from "../config";
import { readTokenSeal, type SecretsFile } from "../identity/secrets";
import { type Grant, Sessions } from "./sessions";

export interface AccessOptions {
  readonly config: Pick<DaemonConfig, "identity" | "tls">;
  readonly secrets: Pick<SecretsFile, "load">;
  readonly spec: () => ClusterSpec | undefined;
  readonly tokenSha256: () => string;
}

/** Credentials with fewer rights than the cluster's token: read-only tokens and console sessions. */
export class LimitedAccess {
  readonly sessions: Sessions;

  constructor(private readonly options: AccessOptions) {
    const { clusterId, name } = options.config.identity;
    this.sessions = new Sessions({ scope: `${clusterId}/${name}`, tokenSha256: options.tokenSha256 });
  }

  async roleOf(headers: IncomingHttpHeaders): Promise<Role | undefined> {
    const token = bearerToken(headers);
    return token === undefined ? this.sessions.roleOf(headers) : (await this.readGrant(token))?.role;
  }

  /** What a login code, the cluster's token or a read-only token grants in the console. */
  async grantOf(secret: string): Promise<Grant | undefined> {
    const role = isTokenOf(secret, this.options.tokenSha256()) ? "operate" : this.sessions.redeem(secret);
    return role ? { role, expiresMs: Infinity } : this.readGrant(secret);
  }

  async newReadToken(validSeconds: number | undefined): Promise<ReadTokenReply> {
    const [spec, seal, caCertPem] = [this.options.spec(), await this.seal(), this.options.config.tls.ca];
    if (!spec || !seal) throw new Conflict("the cluster is not formed yet: see GET /form");
    const end = validSeconds === undefined ? undefined : new Date(Date.now() + validSeconds * 1_000);
    return {
      name: spec.name,
      endpoints: spec.peers.map(({ address }) => hostPort(address, spec.ports.daemon)),
      caCertPem,
      token: newReadToken(caCertPem, seal, end),
      expiresAt: end?.toISOString(),
    };
  }

  private async readGrant(token: string): Promise<Grant | undefined> {
    const seal = await this.seal().catch(() => undefined);
    const expiresMs = seal && readTokenEndMs(token, seal);
    return expiresMs !== undefined && Date.now() < expiresMs ? { role: "read", expiresMs } : undefined;
  }

  private async seal(): Promise<TokenSeal | undefined> {
    const stored = await this.options.secrets.load();
    return stored && readTokenSeal(stored.cluster, this.options.tokenSha256());
  }
}
