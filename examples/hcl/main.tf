# Three VMs, one highly available cluster: examples/woodpecker in HCL. docs/reference/properties.md says how Terraform finds the provider.
terraform {
  required_providers {
    milvus = {
      source  = "milvus-onprem.internal/milvus-onprem/milvus"
      version = "0.4.0"
    }
  }
}

locals {
  # Keep the order, and add new VMs at the end: MinIO recognises its drives by it.
  vms = [
    { name = "peer-1", address = "10.0.0.11" },
    { name = "peer-2", address = "10.0.0.12" },
    { name = "peer-3", address = "10.0.0.13" },
  ]
  ssh = { user = "ops", private_key_file = "~/.ssh/id_ed25519" }
}

resource "milvus_credentials" "vectors" {
  cluster_name = "vectors"
}

resource "milvus_peer" "vm" {
  for_each = { for vm in local.vms : vm.name => vm }

  name         = each.key
  address      = each.value.address
  ssh          = local.ssh
  daemon_image = "milvus-onprem:0.4.0"

  cluster_id  = milvus_credentials.vectors.id
  ca_cert_pem = milvus_credentials.vectors.ca_cert_pem
  ca_key_pem  = milvus_credentials.vectors.ca_key_pem
  token       = milvus_credentials.vectors.token

  # A peer leaves the cluster before its VM is cleaned, and a new VM is ready before it takes the place of another.
  lifecycle {
    create_before_destroy = true
  }
}

resource "milvus_cluster" "vectors" {
  name    = "vectors"
  version = "v2.6.27"
  peers = [for vm in local.vms : {
    name     = vm.name
    address  = vm.address
    ssh      = local.ssh
    peer_id  = milvus_peer.vm[vm.name].id
    host_key = milvus_peer.vm[vm.name].recorded_host_key
  }]
  storage = { pools = [{ peers = local.vms[*].name, drives_per_peer = 4 }] }

  cluster_id           = milvus_credentials.vectors.id
  ca_cert_pem          = milvus_credentials.vectors.ca_cert_pem
  token                = milvus_credentials.vectors.token
  minio_root_user      = milvus_credentials.vectors.minio_root_user
  minio_root_password  = milvus_credentials.vectors.minio_root_password
  milvus_root_password = milvus_credentials.vectors.milvus_root_password
  minio_user           = milvus_credentials.vectors.minio_user
  minio_password       = milvus_credentials.vectors.minio_password
  pulsar_token_key     = milvus_credentials.vectors.pulsar_token_key
  pulsar_token         = milvus_credentials.vectors.pulsar_token
}

output "endpoints" {
  value = milvus_cluster.vectors.endpoints
}

output "root_password" {
  value     = milvus_credentials.vectors.milvus_root_password
  sensitive = true
}
