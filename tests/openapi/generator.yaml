# The default hooks only format the generated code.
post_hooks: []
