import { z } from "zod";
import { checkImage } from "../../../cluster/validators";
import type { ImageOffer } from "../../images/offer";
import { imageReply } from "../../../api/schemas/replies";
import { route, type Route } from "../route";

const reference = z.string().superRefine((text, ctx) => {
  const wrong = text.includes("..") ? `"${text}" is not an image reference` : checkImage(text);
  if (wrong !== undefined) ctx.addIssue({ code: "custom", message: wrong });
});
const query = z.strictObject({ reference });

/** For other peers, so that they can get images without a registry. */
export function imageRoutes(offer: ImageOffer): Route[] {
  const member = { method: "GET", tag: "peer", access: "member", query } as const;
  return [
    route({
      ...member,
      path: "/images",
      summary: "Whether another peer can get an image from this one",
      replies: {
        200: {
          description: "Whether it has the image, or how much of it has arrived",
          schema: imageReply,
        },
      },
      handle: async ({ query: { reference } }) => ({ body: await offer.look(reference) }),
    }),
    route({
      ...member,
      path: "/images/archive",
      summary: "An image, for `docker load`",
      description: "Only a few peers are served at a time. The others have to wait.",
      replies: { 200: { description: "In the format of `docker save`", contentType: "application/x-tar" } },
      handle: async ({ query: { reference }, signal }) => ({
        headers: {},
        stream: await offer.open(reference, signal),
      }),
    }),
  ];
}
