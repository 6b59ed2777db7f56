#!/usr/bin/env bats
# Terraform with AWS's provider, both unmodified.  `make check-all` has them make tables, and lock a state.  With SOAK=1, or
# `make soak ONLY=terraform`, they also change, import and destroy tables, make replicas, and OpenTofu does the same.
# The programs come from conda-forge, 330 MB, and stay in build/conda/terraform, where they take 1.4 GB.
# prepare: t/tools/packages terraform terraform=1.15 terraform-provider-aws=6.46
# bats file_tags=long
load bash/helpers

setup_file() {
	get_programs
	[ -n "$WHY_NOT" ] || cluster_start
}

teardown_file() {
	cluster_teardown
}

# Sets PROGRAMS, or WHY_NOT.
get_programs() {
	export PROGRAMS WHY_NOT=
	PROGRAMS=$("$DDB_ROOT/t/tools/packages" terraform terraform=1.15 terraform-provider-aws=6.46 3>&-) || {
		[ $? -eq 3 ] || fail "$PROGRAMS"
		WHY_NOT=$PROGRAMS
	}
}

# A directory with the provider as ddb-terraform(7) says.  It is taken from where it was installed, so nobody asks a registry.
setup() {
	local plugin
	[ -z "$WHY_NOT" ] || skip "$WHY_NOT"
	DIR=$TEMP/$BATS_TEST_NUMBER
	mkdir "$DIR"
	cd "$DIR" || return 1
	plugin=$(find "$PROGRAMS/plugins" -type f -name 'terraform-provider-aws_*')
	cat >cli.conf <<-END
		disable_checkpoint = true
		provider_installation {
		  dev_overrides {
		    "hashicorp/aws" = "${plugin%/*}"
		  }
		}
	END
	write_provider
	export TF_CLI_CONFIG_FILE=$DIR/cli.conf CHECKPOINT_DISABLE=1 TF_INPUT=0 TF_IN_AUTOMATION=1
	# The provider checks the schemas of all its 1,600 resources again and again, which makes much garbage.
	export GOGC=400
}

write_provider() {
	page_examples ddb-terraform.7.md | sed -n '/^provider "aws" {/,/^}/p' | sed "s/:8000/:$DDB_PORT/" >provider.tf
	run -0 grep -c ":$DDB_PORT" provider.tf
	assert_output 4
}

teardown() {
	[ -z "${S3_PID:-}" ] || kill "$S3_PID"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${OWN_CLUSTER:-}" ] || cluster_teardown
}

tf() { # COMMAND [ARGUMENT...]
	"${PROGRAM:-$PROGRAMS/bin/terraform}" "$@" -no-color
}

use_opentofu() {
	need_installed PROGRAM tools/packages opentofu opentofu=1.11
	PROGRAM+=/bin/tofu
}

soak_only() {
	[ -n "${SOAK:-}" ] || skip "takes minutes: make soak ONLY=terraform"
}

# Tables as people write them.  `step` is 1 at first, and 2 when all that can change has changed.
tables() { # PREFIX
	cat <<-END
		variable "step" { default = 1 }
		locals { first = var.step == 1 }
		resource "aws_dynamodb_table" "music" {
		  name             = "$1-music"
		  billing_mode     = "PAY_PER_REQUEST"
		  hash_key         = "artist"
		  range_key        = "song"
		  stream_enabled   = true
		  stream_view_type = local.first ? "NEW_AND_OLD_IMAGES" : "KEYS_ONLY"
		  dynamic "attribute" {
		    for_each = { artist = "S", song = "S", year = "N", label = "S" }
		    content {
		      name = attribute.key
		      type = attribute.value
		    }
		  }
		  global_secondary_index {
		    name               = "by-year"
		    hash_key           = "year"
		    range_key          = "artist"
		    projection_type    = "INCLUDE"
		    non_key_attributes = local.first ? ["b", "a"] : ["c"]
		  }
		  local_secondary_index {
		    name            = "by-label"
		    range_key       = "label"
		    projection_type = "KEYS_ONLY"
		  }
		  ttl {
		    attribute_name = "expires"
		    enabled        = true
		  }
		  point_in_time_recovery { enabled = local.first }
		  server_side_encryption { enabled = local.first }
		  on_demand_throughput {
		    max_read_request_units  = local.first ? 100 : 200
		    max_write_request_units = 50
		  }
		  tags = local.first ? { Name = "music", Env = "test" } : { Name = "music", Team = "x" }
		}
		resource "aws_dynamodb_table" "games" {
		  name           = "$1-games"
		  billing_mode   = local.first ? "PROVISIONED" : "PAY_PER_REQUEST"
		  read_capacity  = local.first ? 5 : null
		  write_capacity = local.first ? 6 : null
		  hash_key       = "user"
		  table_class    = local.first ? "STANDARD_INFREQUENT_ACCESS" : "STANDARD"
		  dynamic "attribute" {
		    for_each = toset(local.first ? ["user", "title"] : ["user", "title", "team"])
		    content {
		      name = attribute.value
		      type = "S"
		    }
		  }
		  dynamic "global_secondary_index" {
		    for_each = toset(local.first ? ["title"] : ["title", "team"])
		    content {
		      name            = "by-\${global_secondary_index.value}"
		      hash_key        = global_secondary_index.value
		      projection_type = "ALL"
		      read_capacity   = local.first ? 2 : null
		      write_capacity  = local.first ? 3 : null
		    }
		  }
		  lifecycle { ignore_changes = [tags] }
		}
		resource "aws_dynamodb_tag" "owner" {
		  resource_arn = aws_dynamodb_table.games.arn
		  key          = "owner"
		  value        = local.first ? "me" : "you"
		}
		resource "aws_dynamodb_table_item" "air" {
		  table_name = aws_dynamodb_table.music.name
		  hash_key   = aws_dynamodb_table.music.hash_key
		  range_key  = aws_dynamodb_table.music.range_key
		  item = jsonencode({
		    artist = { S = "Bach" }, song = { S = "Air" }, year = { N = local.first ? "1730" : "1731" }, keys = { SS = ["C", "D"] }
		  })
		}
		data "aws_dynamodb_table" "music" { name = aws_dynamodb_table.music.name }
		data "aws_dynamodb_tables" "all" { depends_on = [aws_dynamodb_table.music] }
		data "aws_dynamodb_table_item" "air" {
		  table_name = aws_dynamodb_table.music.name
		  key        = jsonencode({ artist = { S = "Bach" }, song = { S = "Air" } })
		  depends_on = [aws_dynamodb_table_item.air]
		}
		output "seen" {
		  value = join(" ", [data.aws_dynamodb_table.music.range_key, jsondecode(data.aws_dynamodb_table_item.air.item).year.N,
		    contains(data.aws_dynamodb_tables.all.names, "$1-music")])
		}
	END
}

# Everything is as written: exit status 2 would be a difference.
no_difference() { # ARGUMENT...
	run -0 tf plan -detailed-exitcode "$@"
	assert_output --partial 'No changes.'
}

@test "terraform: tables with indexes, a stream and items are made as written, and then there is nothing to change" {
	tables made >main.tf
	run -0 tf apply -auto-approve
	assert_output --partial '4 added, 0 changed, 0 destroyed'
	assert_output --partial 'seen = "song 1730 true"'
	run -0 --separate-stderr ddb get made-music Bach Air
	assert_output '{"artist":"Bach","keys":["C","D"],"song":"Air","year":1730}'
	no_difference
}

# The provider also learns the account from STS here, which it otherwise skips.
replicas_story() {
	own_cluster --regions us-east-1,eu-west-1,ap-south-1
	write_provider
	sed -i '/skip_credentials_validation\|skip_requesting_account_id/d' provider.tf
	cat >main.tf <<-'END'
		resource "aws_dynamodb_table" "notes" {
		  name             = "notes"
		  billing_mode     = "PAY_PER_REQUEST"
		  hash_key         = "id"
		  stream_enabled   = true
		  stream_view_type = "NEW_AND_OLD_IMAGES"
		  attribute {
		    name = "id"
		    type = "S"
		  }
		  ttl {
		    attribute_name = "expires"
		    enabled        = true
		  }
		  replica { region_name = "eu-west-1" }
		  replica {
		    region_name            = "ap-south-1"
		    point_in_time_recovery = true
		    propagate_tags         = true
		  }
		  tags = { Team = "x" }
		}
		data "aws_caller_identity" "me" {}
		output "seen" { value = join(" ", concat([data.aws_caller_identity.me.account_id], sort(aws_dynamodb_table.notes.replica[*].arn))) }
	END
	run -0 tf apply -auto-approve
	assert_output --partial 'seen = "000000000000 arn:aws:dynamodb:ap-south-1:000000000000:table/notes arn:aws:dynamodb:eu-west-1:'
	ddb --region eu-west-1 put notes '{"id":"1"}'
	wait_for ddb --region ap-south-1 get notes 1
	assert_equal "$(ddb --region ap-south-1 tag notes)" Team=x
	no_difference
	run -0 tf destroy -auto-approve
	assert_output --partial '1 destroyed'
	for region in us-east-1 eu-west-1 ap-south-1; do
		wait_for has_no_tables $region
	done
}

has_no_tables() { # REGION
	[ "$(ddb --region "$1" call ListTables '{}' | jq -c .TableNames)" = '[]' ]
}

@test "terraform: a table with two replica blocks is made, has nothing to change, and is destroyed" {
	soak_only                                        # the provider sleeps a minute for each replica
	replicas_story
}

@test "terraform: a table with scaled capacity, a scaled index and a replica is made, has nothing to change, and is destroyed" {
	own_cluster --regions us-east-1,eu-west-1
	write_provider
	sed -i '/skip_credentials_validation\|skip_requesting_account_id/d' provider.tf
	# Reads begin at their minimum: a step for them reaches the replica only if it comes before that is added.
	cat >main.tf <<-'END'
		resource "aws_dynamodb_table" "orders" {
		  name             = "orders"
		  read_capacity    = 8
		  write_capacity   = 5
		  hash_key         = "id"
		  stream_enabled   = true
		  stream_view_type = "NEW_AND_OLD_IMAGES"
		  dynamic "attribute" {
		    for_each = toset(["id", "shop"])
		    content {
		      name = attribute.value
		      type = "S"
		    }
		  }
		  global_secondary_index {
		    name            = "by-shop"
		    hash_key        = "shop"
		    projection_type = "ALL"
		    read_capacity   = 8
		    write_capacity  = 5
		  }
		  lifecycle { ignore_changes = [read_capacity, write_capacity, global_secondary_index, replica] }
		}
		locals { targets = { for t in setproduct(["table", "index"], ["Read", "Write"]) : join(":", t) => t } }
		resource "aws_appautoscaling_target" "units" {
		  for_each           = local.targets
		  service_namespace  = "dynamodb"
		  resource_id        = "table/${aws_dynamodb_table.orders.name}${each.value[0] == "index" ? "/index/by-shop" : ""}"
		  scalable_dimension = "dynamodb:${each.key}CapacityUnits"
		  min_capacity       = 8
		  max_capacity       = 100
		  tags               = { Team = "x" }
		}
		resource "aws_appautoscaling_policy" "units" {
		  for_each           = local.targets
		  name               = "DynamoDB${each.value[1]}CapacityUtilization:${aws_appautoscaling_target.units[each.key].resource_id}"
		  policy_type        = "TargetTrackingScaling"
		  service_namespace  = "dynamodb"
		  resource_id        = aws_appautoscaling_target.units[each.key].resource_id
		  scalable_dimension = aws_appautoscaling_target.units[each.key].scalable_dimension
		  target_tracking_scaling_policy_configuration {
		    predefined_metric_specification { predefined_metric_type = "DynamoDB${each.value[1]}CapacityUtilization" }
		    target_value      = 70
		    scale_in_cooldown = 50
		  }
		}
		resource "aws_dynamodb_table_replica" "europe" {
		  region           = "eu-west-1"
		  global_table_arn = aws_dynamodb_table.orders.arn
		  depends_on       = [aws_appautoscaling_policy.units]
		}
	END
	run -0 tf apply -auto-approve
	assert_output --partial '10 added, 0 changed, 0 destroyed'
	wait_for eval 'ddb --region eu-west-1 limits orders --json | jq -se "map([.provisioned, .max]) == [[8, null], [8, 100], [8, null], [8, 100]]"'
	no_difference
	run -0 tf destroy -auto-approve
	assert_output --partial '10 destroyed'
	for region in us-east-1 eu-west-1; do
		wait_for has_no_tables $region
	done
}

lock_id() {
	ddb scan locks | jq -er '.Info // empty | fromjson.ID'
}

@test "terraform: a table locks the state that several people share in a bucket" {
	local first
	mkdir s3
	"$DDB_ROOT/t/tools/s3-server" s3 >s3/log 2>&1 3>&- &
	S3_PID=$!
	wait_for eval '[ -s s3/port ] || [ -s s3/why ]'
	[ -s s3/port ] || skip "$(<s3/why)"
	run -0 ddb create locks --key LockID:S
	rm provider.tf
	cat >main.tf <<-END
		terraform {
		  backend "s3" {
		    bucket                      = "test"
		    key                         = "state"
		    dynamodb_table              = "locks"
		    use_path_style              = true
		    skip_credentials_validation = true
		    skip_metadata_api_check     = true
		    skip_region_validation      = true
		    skip_requesting_account_id  = true
		    endpoints = {
		      s3       = "http://127.0.0.1:$(<s3/port)"
		      dynamodb = "http://127.0.0.1:$DDB_PORT"
		    }
		  }
		}
		variable "wait" { default = "true" }
		resource "terraform_data" "x" {
		  triggers_replace = var.wait
		  provisioner "local-exec" { command = var.wait }
		}
	END
	run -0 tf init
	mkfifo go
	tf apply -auto-approve -var 'wait=timeout 100 cat go' >first 2>&1 3>&- &
	first=$!
	wait_for lock_id
	run -1 tf plan
	assert_output --partial 'Error acquiring the state lock'
	assert_output --partial "$(lock_id)"
	timeout 60 sh -c 'echo >go'
	wait "$first"
	assert_no_output eval "ddb scan locks | jq '.Info // empty'"
	run -0 tf plan -detailed-exitcode -var 'wait=timeout 100 cat go'
}

# What is changed one by one, given up, taken in again, and destroyed.
whole_story() { # PREFIX
	tables "$1" >main.tf
	run -0 tf apply -auto-approve
	run -0 tf apply -auto-approve -var step=2
	assert_output --partial '0 added, 4 changed, 0 destroyed'
	assert_output --partial 'seen = "song 1731 true"'
	no_difference -var step=2
	run -0 ddb query "$1-music" 1731 --index by-year
	assert_output --partial '"song":"Air"'

	run -0 tf state rm aws_dynamodb_table.music
	run -0 tf import -var step=2 aws_dynamodb_table.music "$1-music"
	no_difference -var step=2

	run -0 tf destroy -auto-approve -var step=2
	assert_output --partial '4 destroyed'
	run -0 ddb tables
	refute_output --partial "$1-"
}

@test "terraform: all that can change is changed, imported and destroyed" {
	soak_only
	whole_story changed
}

@test "terraform: OpenTofu does the same" {
	soak_only
	use_opentofu
	whole_story tofu
}

@test "terraform: OpenTofu makes and destroys replicas, too" {
	soak_only
	use_opentofu
	replicas_story
}

# IAM and the instance's metadata are not asked.  If they were, that would stay on this machine.
@test "terraform: resource policies, by a role that it assumes, and without any skip_ setting" {
	local url=http://127.0.0.1:$DDB_PORT
	jq -n '{Statement: {Effect: "Allow", Action: "dynamodb:*", Resource: "arn:aws:dynamodb:*:*:table/guarded*"}}' >all.json
	ddb key create terraform --sh >terraform.sh
	ddb key create guest --sh >guest.sh
	ddb role create deploy --trust terraform --policy all.json
	cat >provider.tf <<-END
		provider "aws" {
		  assume_role {
		    role_arn     = "arn:aws:iam::000000000000:role/deploy"
		    session_name = "ci"
		  }
		  ec2_metadata_service_endpoint = "$url"
		  endpoints {
		    dynamodb = "$url"
		    iam      = "$url"
		    kms      = "$url"
		    sts      = "$url"
		  }
		}
	END
	cat >main.tf <<-'END'
		data "aws_caller_identity" "me" {}
		resource "aws_dynamodb_table" "guarded" {
		  name         = "guarded"
		  billing_mode = "PAY_PER_REQUEST"
		  hash_key     = "pk"
		  attribute {
		    name = "pk"
		    type = "S"
		  }
		}
		resource "aws_dynamodb_resource_policy" "guests" {
		  resource_arn = aws_dynamodb_table.guarded.arn
		  policy = jsonencode({
		    Version = "2012-10-17"
		    Statement = [{
		      Effect    = "Allow"
		      Principal = { AWS = ["arn:aws:iam::${data.aws_caller_identity.me.account_id}:user/guest"] }
		      Action    = ["dynamodb:Scan"]
		      Resource  = [aws_dynamodb_table.guarded.arn]
		    }]
		  })
		}
		output "me" { value = data.aws_caller_identity.me.arn }
	END
	. ./terraform.sh
	run -0 tf apply -auto-approve
	assert_output --partial 'me = "arn:aws:sts::000000000000:assumed-role/deploy/ci"'
	no_difference
	(. ./guest.sh && post Scan '{"TableName":"guarded"}' --fail)
	[ -n "${SOAK:-}" ] || return 0
	run -0 tf destroy -auto-approve
	assert_output --partial '2 destroyed'
}

@test "terraform: what ddb does not have is refused by name" {
	soak_only
	cat >main.tf <<-'END'
		resource "aws_dynamodb_table" "plain" {
		  name         = "refusing"
		  billing_mode = "PAY_PER_REQUEST"
		  hash_key     = "pk"
		  attribute {
		    name = "pk"
		    type = "S"
		  }
		}
		resource "aws_dynamodb_contributor_insights" "x" { table_name = aws_dynamodb_table.plain.name }
		resource "aws_dynamodb_kinesis_streaming_destination" "x" {
		  table_name = aws_dynamodb_table.plain.name
		  stream_arn = "arn:aws:kinesis:us-east-1:000000000000:stream/x"
		}
	END
	run -1 tf apply -auto-approve
	[[ ${output//$'\n'/ } == *"EnableKinesisStreamingDestination "*"no Kinesis destinations"* ]] || fail "$output"
	run -0 tf state list
	assert_line aws_dynamodb_contributor_insights.x
}
