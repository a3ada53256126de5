import "reflect-metadata"; // @peculiar/x509 resolves its parts through decorators
import { createPrivateKey, createPublicKey, randomBytes, webcrypto } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";

export interface CertificateRequest {
  /** Common name. */
  subject: string;
  /** IP addresses and host names that the certificate is valid for. */
  names: readonly string[];
  /** A CA certificate signs others; any other serves and connects. */
  ca: boolean;
  days: number;
}

/** The CA. Without one, a certificate is signed with its own key. */
interface Signer {
  certificate: x509.X509Certificate;
  privateKey: webcrypto.CryptoKey;
}

export const DAY_MS = 86_400_000;
/** Certificates are valid from a day before they are issued, because clocks differ. */
export const BACKDATED_MS = DAY_MS;
export const CURVE = { name: "ECDSA", namedCurve: "P-256" };
export const SIGNATURE = { name: "ECDSA", hash: "SHA-256" };

/** A certificate (X.509 v3) and its new ECDSA P-256 key. */
export async function certify(request: CertificateRequest, signer?: Signer): Promise<Issued> {
  const keys = await webcrypto.subtle.generateKey(CURVE, true, ["sign", "verify"]);
  const certificate = await sign(request, keys.publicKey, signer ?? keys);
  return { certificate, privateKey: keys.privateKey };
}

/** A certificate for an existing key. It is self-signed if the signer has no certificate. */
export async function sign(
  request: CertificateRequest,
  publicKey: webcrypto.CryptoKey,
  signer: Pick<Signer, "privateKey"> & Partial<Signer>,
): Promise<x509.X509Certificate> {
  const { subject, days } = request;
  const said = await extensions(request, publicKey, signer.certificate?.publicKey ?? publicKey);
  return signed({ subject: `CN=${subject}`, publicKey, extensions: said, days }, signer);
}

/** The same certificate with a new validity period. */
export function renewed(certPem: string, days: number, signer: Signer): Promise<x509.X509Certificate> {
  const { subject, publicKey, extensions } = new x509.X509Certificate(certPem);
  return signed({ subject, publicKey, extensions, days }, signer);
}

type Content = Pick<x509.X509Certificate, "subject" | "extensions"> & {
  readonly publicKey: x509.PublicKeyType;
  readonly days: number;
};

function signed(
  { days, subject, ...content }: Content,
  { certificate, privateKey }: Pick<Signer, "privateKey"> & Partial<Signer>,
): Promise<x509.X509Certificate> {
  return x509.X509CertificateGenerator.create({
    ...content,
    subject,
    issuer: certificate?.subject ?? subject,
    serialNumber: serialNumber(),
    notBefore: new Date(Date.now() - BACKDATED_MS),
    notAfter: endOf(days, certificate),
    signingAlgorithm: SIGNATURE,
    signingKey: privateKey,
  });
}

/** No certificate outlives its CA. */
function endOf(days: number, issuer: x509.X509Certificate | undefined): Date {
  const wanted = Date.now() + days * DAY_MS;
  return new Date(issuer ? Math.min(wanted, issuer.notAfter.getTime()) : wanted);
}

export interface Issued {
  certificate: x509.X509Certificate;
  privateKey: webcrypto.CryptoKey;
}

/** PKCS #8, PEM. */
export async function privatePem(key: webcrypto.CryptoKey): Promise<string> {
  const der = await webcrypto.subtle.exportKey("pkcs8", key);
  return `${x509.PemConverter.encode(der, "PRIVATE KEY")}\n`;
}

export async function readSigner(certPem: string, keyPem: string): Promise<Signer> {
  const der = x509.PemConverter.decodeFirst(keyPem);
  const privateKey = await webcrypto.subtle.importKey("pkcs8", der, CURVE, false, ["sign"]);
  return { certificate: new x509.X509Certificate(certPem), privateKey };
}

/** RFC 5280, 4.1.2.2: positive. */
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = bytes[0]! & 0x7f;
  return bytes.toString("hex");
}

async function extensions(
  request: CertificateRequest,
  own: webcrypto.CryptoKey,
  issuer: webcrypto.CryptoKey | x509.PublicKey,
): Promise<x509.Extension[]> {
  const { KeyUsageFlags: Use, ExtendedKeyUsage: For } = x509;
  const purpose = request.ca
    ? [new x509.KeyUsagesExtension(Use.keyCertSign | Use.cRLSign, true)]
    : [
        new x509.KeyUsagesExtension(Use.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension([For.serverAuth, For.clientAuth]),
      ];
  const names = request.names.map(generalName);
  return [
    new x509.BasicConstraintsExtension(request.ca, undefined, true),
    ...purpose,
    await x509.SubjectKeyIdentifierExtension.create(own),
    await x509.AuthorityKeyIdentifierExtension.create(issuer),
    ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
  ];
}

function generalName(value: string): x509.JsonGeneralName {
  if (isIP(value) === 0) return { type: "dns", value };
  return { type: "ip", value: isIP(value) === 6 ? plainIPv6(value) : value };
}

/** Only hexadecimal groups: the library misreads an IPv4 address at the end, as in ::ffff:198.51.100.1. */
const plainIPv6 = (address: string): string => new URL(`http://[${address}]`).hostname.slice(1, -1);

/** Characters. Requests of our own programs have less than 500. */
const MAX_CSR = 8_192;

/** A certificate request for a key pair, by default a new one. */
export async function newRequest(
  pair?: webcrypto.CryptoKeyPair,
): Promise<{ csr: x509.Pkcs10CertificateRequest; privateKey: webcrypto.CryptoKey }> {
  const keys = pair ?? (await webcrypto.subtle.generateKey(CURVE, true, ["sign", "verify"]));
  const csr = await x509.Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm: SIGNATURE });
  return { csr, privateKey: keys.privateKey };
}

/** Both halves of a private key (PKCS #8, PEM). */
export async function readKeyPair(keyPem: string): Promise<webcrypto.CryptoKeyPair> {
  const privateDer = createPrivateKey(keyPem).export({ type: "pkcs8", format: "der" });
  const publicDer = createPublicKey(keyPem).export({ type: "spki", format: "der" });
  const { subtle } = webcrypto;
  return {
    privateKey: await subtle.importKey("pkcs8", privateDer, CURVE, false, ["sign"]),
    publicKey: await subtle.importKey("spki", publicDer, CURVE, true, ["verify"]),
  };
}

/** Throws if it is no valid request for a P-256 key, signed with that key. */
export async function verifiedRequest(csrPem: string): Promise<x509.Pkcs10CertificateRequest> {
  const csr = parse(csrPem);
  const { namedCurve } = csr.publicKey.algorithm as { namedCurve?: string };
  if (namedCurve !== CURVE.namedCurve)
    throw new Error("the certificate request is not for an ECDSA P-256 key");
  if (!(await csr.verify().catch(() => false))) {
    throw new Error("the certificate request is not signed by the key that it contains");
  }
  return csr;
}

function parse(csrPem: string): x509.Pkcs10CertificateRequest {
  try {
    if (csrPem.length > MAX_CSR) throw new Error("too long");
    return new x509.Pkcs10CertificateRequest(csrPem);
  } catch (error) {
    throw new Error("this is not a certificate request (PKCS #10, PEM)", { cause: error });
  }
}
