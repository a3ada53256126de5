import type { FormStepKind } from "../../plan/form";
import { credentials, etcdAccess, storageAccess } from "./access";
import { commit } from "./commit";
import { images } from "./images";
import { address, outside } from "./outside";
import { etcd, milvus, queue, storage } from "./ready";
import { configure, firewall, start } from "./start";
import type { StepExecutor } from "./step";

/** Carries out the steps that form a cluster, by kind. */
export const EXECUTORS: Readonly<Record<FormStepKind, StepExecutor>> = {
  outside,
  address,
  firewall,
  configure,
  images,
  start,
  etcd,
  etcdAccess,
  storage,
  storageAccess,
  queue,
  milvus,
  credentials,
  commit,
};
